package service

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// The stories in cmd/integration/guards show that a guard also reads these headers as a node does.
func TestTheClientHasTheSameLists(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "../../client/guard_headers.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	copies, variable := map[string][]string{}, ""
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.ValueSpec:
			variable = node.Names[0].Name
		case *ast.BasicLit:
			value, _ := strconv.Unquote(node.Value)
			copies[variable] = append(copies[variable], value)
		}
	}
	for name, want := range map[string][]string{"pathHeaders": PathHeaders, "methodHeaders": MethodHeaders} {
		if !slices.Equal(copies[name], want) {
			t.Errorf("client.%s is %q, want %q", name, copies[name], want)
		}
	}
}

func TestATokenHeaderMustFitIntoNginx(t *testing.T) {
	if longest := strings.Repeat("k", 46); !HeaderCanHoldToken(longest) || HeaderCanHoldToken(longest+"k") {
		t.Error("the limit is not 46 characters")
	}
}

func TestATokenHeaderMustHaveNoOtherPurpose(t *testing.T) {
	for _, name := range []string{"X-API-Key", "apikey", "Private-Token", "X-Auth-Token", "Ocp-Apim-Subscription-Key"} {
		if !HeaderCanHoldToken(name) {
			t.Errorf("%s is refused", name)
		}
	}
	for _, name := range []string{
		"", "X_API_Key", "X-Key:", "X-Key\n", "A, B", "Schlüssel", "authorization", "Cookie", "Host", "Connection", "Content-Length", "Origin",
		"User-Agent", "X-Forwarded-For", "Remote-User", "X-Jeton-Guard", "X-Accel-Redirect", "x-http-method-override", "Script-Name",
	} {
		if HeaderCanHoldToken(name) {
			t.Errorf("%q is accepted", name)
		}
	}
}
