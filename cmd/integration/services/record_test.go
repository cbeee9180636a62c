package services_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/model/resource"
)

type door struct {
	Description string            `json:"description,omitempty"`
	Colour      string            `json:"colour"`
	Open        bool              `json:"open"`
	Guests      []string          `json:"guests,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
}

func (d *door) CheckForm(string) (faults []string) {
	if d.Colour == "" {
		faults = append(faults, "[colour] is missing")
	}
	return faults
}

// The test changes the table of kinds, so it is not parallel.
func TestANewKindGetsItsCommandsFromItsRow(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		released := resource.Kinds
		t.Cleanup(func() { resource.Kinds = released })
		doors := &resource.Kind{
			Name: "door", Help: "A door admits guests.", Path: "/_jeton/door/:namespace/:name", Teams: true, Level: 4,
			New: func() resource.Settings { return new(door) },
			Fields: []resource.Field{
				{Key: "description", Type: resource.Prose, Help: "What the door is for."},
				{Key: "colour", Type: resource.Word, Required: true, Help: "Its colour."},
				{Key: "open", Type: resource.Bool, Default: "true", Help: "Guests may enter."},
				{Key: "guests", Type: resource.Names, Flag: "guest", Help: "Who may enter."},
				{Key: "labels", Type: resource.Claims, Flag: "label", Help: "Notes for programs."},
			},
		}
		resource.Kinds = append(slices.Clone(released), doors)
		o := commandtest.NewOperator(t)
		run := func(line string) commandtest.Outcome { return o.Jeton(strings.Fields(line)...) }
		shows := func(line string, parts ...string) {
			t.Helper()
			commandtest.NewTerminal(t).Has(run(line), exit.OK, parts...)
		}

		shows("--help", "Create, list and delete doors")
		shows("door create --help", "create DOOR", "--guest VALUE", "who may enter; repeat it")
		run("door create shop/front").Expect(t, exit.Usage, "", "a door needs --colour")
		run("door create front --colour red").Expect(t, exit.Usage, "", "must have the form NAMESPACE/NAME")
		run("door show shop/front").Expect(t, exit.Failed, "", "door shop/front does not exist; check the name in 'jeton door list', or create it with: jeton door create shop/front")
		shows("door create shop/front --colour red --guest kim --guest lee --label floor=1", "shop/front was created")
		run("door create shop/front --colour blue").Expect(t, exit.Failed, "", "door shop/front already exists; change it with 'jeton door update'")
		shows("door show shop/front", "open         yes\n", `labels       {"floor":"1"}`, " by elastic\n")

		shows("door update shop/front --open=false", "shop/front was updated")
		run("door list").Expect(t, exit.OK, ""+
			"NAME        DESCRIPTION  COLOUR  OPEN  GUESTS\n"+
			"shop/front  -            red     no    kim,lee\n", "")
		shows("door list -o json", `"doors": [`, `"floor": "1"`)

		shows("door delete shop/front", "shop/front was deleted")
		run("door delete shop/front").Expect(t, exit.Failed, "", "list those that do with: jeton door list")
	})
}

// No newer node exists, so a server responds as one would.
func TestCommandsKeepTheFieldsOfANewerRelease(t *testing.T) {
	const newer = `"newer":{"a":[1]}`
	record := func(kind, name, body string) string {
		return `{"kind":"` + kind + `","name":"` + name + `","etag":"ab","body":{` + body + `,` + newer + `}}`
	}
	responses := map[string]string{
		"/_jeton/config":                            `{"records":[` + record("account", "a/b", `"roles":[]`) + `,` + record("trust", "a/b/t", `"issuer":"i"`) + `,` + record("issuer", "i", `"jwks":{}`) + `]}`,
		"/_security/service/a/b":                    `{"a/b":{"type":"user_managed","newer_status":1}}`,
		"/_security/service/a/b/credential/trust/t": `{"service_account":"a/b","name":"t","newer_status":1}`,
		"/_jeton/issuer/i":                          `{"name":"i","newer_status":1}`,
	}
	sent := make(chan string, 1)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPut {
			fmt.Fprint(w, responses[r.URL.Path])
			return
		}
		body, _ := io.ReadAll(r.Body)
		sent <- r.URL.RawQuery + " " + string(body)
		fmt.Fprint(w, `{"created":false}`)
	}))
	defer node.Close()
	for line, want := range map[string]string{
		"account disable a/b":                `{"enabled":false,` + newer + `,"roles":[]}`,
		"account update a/b --description d": `{"description":"d","enabled":true,` + newer + `,"roles":[]}`,
		"trust update a/b/t --single-use":    `{"issuer":"i",` + newer + `,"single_use":true}`,
		"issuer update i --audience a":       `{"audience":"a","jwks":{},` + newer + `}`,
	} {
		if o := commandtest.Jeton(t, []string{"JETON_URL=" + node.URL}, "", strings.Fields(line)...); o.Code != exit.OK {
			t.Fatalf("%s: %+v", line, o)
		}
		if got := <-sent; got != "if_match=ab "+want {
			t.Errorf("%s sent %s, want %s", line, got, want)
		}
	}
}
