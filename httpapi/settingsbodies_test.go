package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestSettingsMayBeFlatNestedOrReset(t *testing.T) {
	for body, want := range map[string]string{
		`{"persistent":{"auth.lease":"3s"}}`:                                                    `"max_age":"2h"},"consistency":"quorum","lease":"3s"`,
		`{"persistent":{"auth":{"lease":"3s"}}}`:                                                `"max_age":"2h"},"consistency":"quorum","lease":"3s"`,
		`{"persistent":{"auth.available":{"max_age":"1h"},"auth":{"consistency":"available"}}}`: `"max_age":"1h"},"consistency":"available","lease":"2s"`,
		`{"persistent":{"auth":{"lease":null,"available":{"max_age":null}}},"transient":{}}`:    `"consistency":"quorum"`,
		`{"persistent":{"auth.*":null}}`:                                                        ``,
		`{"persistent":{"*":null,"auth.lease":"2s"}}`:                                           `"lease":"2s"`,
		`{"persistent":{"auth.lease":"3s","auth.l*":null}}`:                                     `"max_age":"2h"},"consistency":"quorum","lease":"3s"`,
		`{"persistent":{"auth":{"available.*":null}}}`:                                          `"consistency":"quorum","lease":"2s"`,
		`{"persistent":{"cluster.*":null}}`:                                                     `"max_age":"2h"},"consistency":"quorum","lease":"2s"`,
		`{"persistent":{},"transient":{"auth.lease":null,"*":null}}`:                            `"max_age":"2h"},"consistency":"quorum","lease":"2s"`,
	} {
		w := newWorld()
		w.ask("PUT " + settingsPath + ` {"persistent":{"auth":{"lease":"2s","consistency":"quorum","available.max_age":"2h"}}}`)
		a := w.ask("PUT " + settingsPath + " " + body)
		want = strings.Replace(want, `"max_age"`, `"available":{"max_age"`, 1)
		if want != "" {
			want = `"persistent":{"auth":{` + want + "}}"
		}
		if got := w.ask("GET " + settingsPath + "?filter_path=persistent.auth").Body.String(); a.Code != http.StatusOK || got != "{"+want+"}" {
			t.Errorf("%s: %s, want {%s}; %d %s", body, got, want, a.Code, a.Body)
		}
	}
}

func TestRefusedSettingsChangeNothing(t *testing.T) {
	var many []string
	for i := range maxSettings + 1 {
		many = append(many, fmt.Sprintf(`"auth.s%d":null`, i))
	}
	for body, want := range map[string]string{
		`{"persistent":{` + strings.Join(many, ",") + `}}`: "more than [100] settings",

		`{}`:                             "no settings to update",
		`{"persistent":{"auth":{}}}`:     "no settings to update",
		`{"persistent":null}`:            "an object is expected",
		`{"persistent":{"auth":"lease"}`: "the body is not well-formed JSON",
		`{"persistent":{"auth.lease":"1s","auth":{"lease":"2s"}}}`:  "Duplicate field 'auth.lease'",
		`{"persistent":{"oauth.audiences":["a",["b"]]}}`:            "its elements must be strings",
		`{"persistent":{"oauth.audiences":["a,b"]}}`:                "strings without commas",
		`{"persistent":{"auth.lease":["1s"]}}`:                      "failed to parse field [auth.lease]",
		`{"persistent":{"auth.lease":"1s","a":1}}`:                  "persistent setting [a], not recognized",
		`{"persistent":{"lease":"1s"}}`:                             "did you mean [auth.lease]?",
		`{"persistent":{"auth":null}}`:                              "persistent setting [auth], not recognized",
		`{"persistent":{"auth.*":"1s"}}`:                            "persistent setting [auth.*], not recognized",
		`{"persistent":{"auth":{"lease":{"time":"1s"}}}}`:           "persistent setting [auth.lease.time], not recognized",
		`{"persistent":{"auth.lease":"1s"},"transient":{"x":null}}`: "transient setting [x], not recognized",
	} {
		w := newWorld()
		before := w.ask("GET " + settingsPath).Body.String()
		if a := w.ask("PUT " + settingsPath + " " + body); a.Code != http.StatusBadRequest || !strings.Contains(a.Body.String(), want) {
			t.Errorf("%s: %d %s", body, a.Code, a.Body)
		}
		if after := w.ask("GET " + settingsPath).Body.String(); after != before {
			t.Errorf("%s: the settings were %s and are %s", body, before, after)
		}
	}
}
