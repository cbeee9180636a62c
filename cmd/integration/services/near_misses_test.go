package services_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/model/resource"
)

// spoiled returns a value of the field that holds the mistake in each place where a value can be.
func spoiled(f resource.Field, mistake string) (values []string) {
	text := `"` + mistake + `"`
	switch f.Type {
	case resource.Word, resource.Expiry:
		return []string{text}
	case resource.Names, resource.Limit:
		return []string{"[" + text + "]", `["/` + mistake + `"]`}
	case resource.Claims:
		return []string{`{"sub": "7", "stage": ` + text + `}`, `{"sub": "7", ` + text + `: "x"}`}
	case resource.Rules:
		for _, part := range f.Fields {
			for _, value := range spoiled(part, mistake) {
				others := `"roles": ["read"], `
				if part.Key == "roles" {
					others = ""
				}
				values = append(values, `{"a": {`+others+`"`+part.Key+`": `+value+`}}`)
			}
		}
	case resource.Object:
		return []string{`{"field": {"groups": ` + text + `}}`}
	case resource.Prose, resource.Bool, resource.KeySet, resource.Certificates:
	}
	return values
}

// The test reads the table, so a new kind or field cannot go without the check.
func TestEveryKindOfRecordNamesNearMisses(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		exempt := map[string]bool{"role_mapping.metadata": true} // metadata decides nothing
		w := commandtest.NewOperator(t)
		w.Must("settings", "set", "oauth.issuer=https://jeton.example")
		for _, kind := range resource.Kinds {
			path := kind.Path
			for _, part := range kind.Example() {
				before, after, _ := strings.Cut(path, ":")
				_, rest, more := strings.Cut(after, "/")
				if path = before + part; more {
					path += "/" + rest
				}
			}
			for _, f := range kind.Fields {
				for mistake, want := range map[string]string{"a\u00a0b": "U+00A0, a no-break space", "“a”": "typographic quotes"} {
					for _, value := range spoiled(f, mistake) {
						var body resource.Body
						if err := json.Unmarshal([]byte(kind.Examples[0]), &body); err != nil {
							t.Fatal(err)
						}
						body[f.Key] = json.RawMessage(value)
						text, _ := json.Marshal(body)
						got := w.Node.Do(http.MethodPut, path, string(text))
						if said := got.Body; !strings.Contains(said, want) && !exempt[kind.Name+"."+f.Key] {
							t.Errorf("%s with %s: %s does not name %s: %s", kind.Name, f.Key, value, want, said)
						}
					}
				}
			}
			if got := w.Node.Do(http.MethodPut, path, kind.Examples[0]); got.Status >= 300 || strings.Contains(got.Body, "mistake") {
				t.Fatalf("the example of %s: %d %s", kind.Name, got.Status, got.Body)
			}
		}
	})
}

func TestANearMissIsNamedOnceAtItsLine(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		const file = "accounts:\n  shop/api:\n    roles: ['${ROLE}']\nservices:\n  shop/carts:\n    public: [\"/docs\\u200b\"]\n" +
			"    allow:\n      web:\n        accounts: [shop/web]\n        paths: ['/carts\u00a0']\n"
		w.Has(w.Apply(file), exit.Failed, "service shop/carts", "U+200B", "U+00A0, a no-break space")
		account, _, _ := strings.Cut(file, "services:")
		for range 2 { // the second run changes nothing
			warnsOnce(t, w, w.Apply(account), ":3: account shop/api: the value [${ROLE}]")
		}
		warnsOnce(t, w, w.Do("account create shop/cron --role", "'read'"), "the quotes around it")
	})
}
