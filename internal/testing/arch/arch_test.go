package arch

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "jeton"

// floors are the top-level directories, from the bottom up. A package imports only its own floor and those below;
// docs/internals/architecture.md says why.
var floors = [][]string{
	{"internal", "client", "docs"},
	{"fsm", "cluster", "model"},
	{"auth"},
	{"store"},
	{"protect"},
	{"ops"},
	{"httpapi", "console"},
	{"node"},
	{"cmd", "examples"},
}

// testKits may import any floor, and only tests may import them.
var testKits = []string{"internal/testing", "node/nodetest", "cmd/internal/commandtest"}

// confined lists the libraries that only some directories may import.
var confined = map[string][]string{
	"github.com/labstack/echo":            {"httpapi"},
	"github.com/hashicorp/raft":           {"cluster"},
	"github.com/hashicorp/raft-boltdb":    {"cluster/raftstore"},
	"go.etcd.io/bbolt":                    {"cluster/raftstore"},
	"github.com/go-jose/go-jose":          {"model/workload"},
	"github.com/spf13":                    {"cmd"},
	"github.com/prometheus/client_golang": {"node", "cmd"},
}

// pure lists the packages that decide from their arguments alone, with the imports that would break that.
var pure = map[string][]string{
	"fsm":              {"time", "math/rand", "crypto/rand", "os", "net"},
	"model/workload":   {"os", "net"},
	"cluster/slowness": {"os", "net"},
	// The reference model must not share the product's mistakes.
	"internal/testing/spec": {module},
}

// floorOf returns -1 for a package that is on no floor.
func floorOf(pkg string) int {
	return slices.IndexFunc(floors, func(floor []string) bool { return within(pkg, floor) })
}

// objection says why a package must not import a path, or returns "".
func objection(pkg, importPath string) string {
	ours, isOurs := strings.CutPrefix(importPath, module+"/")
	switch {
	case within(importPath, pure[pkg]) || (pkg == "fsm" && isOurs && ours != "model/person"):
		return "the package must decide from its arguments alone"
	case within(pkg, testKits):
		return ""
	case isOurs && within(ours, testKits):
		return "that is a test kit"
	case isOurs && floorOf(ours) > floorOf(pkg):
		return "that is on a higher floor: declare an interface, and let package node connect it"
	case ours == "client" && !within(pkg, []string{"cmd", "examples"}):
		return "a node does not call the API"
	}
	for library, users := range confined {
		if within(importPath, []string{library}) && !within(pkg, users) {
			return "that library belongs in " + strings.Join(users, " or ")
		}
	}
	return ""
}

// imported is one import of a file.
type imported struct {
	path  string
	place string // file:line, relative to the module's root
}

func TestNoPackageImportsAHigherFloor(t *testing.T) {
	for pkg, list := range importsOfModule(t, false) {
		if floorOf(pkg) < 0 {
			t.Errorf("package %s is on no floor; docs/internals/architecture.md shows where it belongs", pkg)
			continue
		}
		for _, imp := range list {
			if why := objection(pkg, imp.path); why != "" {
				t.Errorf("%s: %s must not import %q, because %s", imp.place, pkg, imp.path, why)
			}
		}
	}
}

// Known vulnerabilities of echo are in its middleware and in Context.RealIP, which
// believe the address that a caller claims. tools/vuln relies on this test. Only
// httpapi may import echo, so no other package can use them.
func TestEchosMiddlewareAndRealIPAreNotUsed(t *testing.T) {
	files, err := filepath.Glob("../../../httpapi/*.go")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		src, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, refused := range []string{`"github.com/labstack/echo/v4/middleware"`, ".RealIP"} {
			if strings.Contains(string(src), refused) {
				t.Errorf("%s uses %s", file, refused)
			}
		}
	}
}

// within reports whether the path is one of the roots or lies below one.
func within(importPath string, roots []string) bool {
	return slices.ContainsFunc(roots, func(root string) bool {
		return importPath == root || strings.HasPrefix(importPath, root+"/")
	})
}

// importsOfModule returns, by package, the imports of all test files, or of all other files.
// It reads the sources instead of calling `go list`, so that it sees the files of
// every operating system, and `go test` does not reuse an outdated result from its cache.
func importsOfModule(t *testing.T, tests bool) map[string][]imported {
	t.Helper()
	root := os.DirFS(filepath.Join("..", "..", ".."))
	found := map[string][]imported{}
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return skipForeignDir(root, name)
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") != tests:
			return nil
		}
		pkg := path.Dir(name)
		list, err := importsOfFile(root, name)
		found[pkg] = append(found[pkg], list...)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// skipForeignDir skips the directories that `go build ./...` skips: hidden ones, test data,
// and other modules.
func skipForeignDir(root fs.FS, dir string) error {
	if dir == "." {
		return nil
	}
	base := path.Base(dir)
	_, err := fs.Stat(root, path.Join(dir, "go.mod"))
	if base[0] == '.' || base[0] == '_' || base == "testdata" || err == nil {
		return fs.SkipDir
	}
	return nil
}

func importsOfFile(root fs.FS, name string) ([]imported, error) {
	src, err := fs.ReadFile(root, name)
	if err != nil {
		return nil, err
	}
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, src, parser.ImportsOnly)
	if err != nil {
		return nil, err
	}
	var list []imported
	for _, spec := range file.Imports {
		importPath, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			return nil, err
		}
		at := files.Position(spec.Pos())
		list = append(list, imported{importPath, at.Filename + ":" + strconv.Itoa(at.Line)})
	}
	return list, nil
}

func TestTheRulesRefuseWhatTheyName(t *testing.T) {
	for _, c := range []struct {
		pkg, importPath string
		allowed         bool
	}{
		{"store/tokens", "jeton/auth", true},
		{"store/tokens", "jeton/store/oauth", true},
		{"store/tokens", "jeton/protect/lending", false},
		{"internal/codes", "jeton/model/token", false},
		{"internal/testing/story", "jeton/node", true},
		{"node", "jeton/internal/testing/testkit", false},
		{"node", "jeton/client", false},
		{"node", "jeton/client/sleep", true},
		{"httpapi", "github.com/labstack/echo/v4", true},
		{"console", "github.com/labstack/echo/v4", false},
		{"cluster", "github.com/hashicorp/raft-boltdb/v2", false},
		{"fsm", "jeton/model/person", true},
		{"fsm", "jeton/model/token", false},
		{"fsm", "math", true},
		{"fsm", "math/rand/v2", false},
		{"internal/testing/spec", "jeton/fsm", false},
	} {
		if why := objection(c.pkg, c.importPath); (why == "") != c.allowed {
			t.Errorf("%s imports %s: allowed should be %v, but the objection is %q", c.pkg, c.importPath, c.allowed, why)
		}
	}
}
