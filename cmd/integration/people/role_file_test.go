package people_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
)

func TestAMistakeInARoleFileIsNamedWithItsLine(t *testing.T) {
	for file, want := range map[string]string{
		"{\r\n  \"cluster\": [\"monitor\"],\r\n\r\n}":  "stdin is not JSON: line 2 has a trailing comma before }",
		"{\"cluster\": [\n\"monitor\",\n]}":            "line 2 has a trailing comma before ]",
		"// for the pager\n{}":                         "line 1 has a comment",
		"{\n\"cluster\": [] /* none */\n}":             "line 2 has a comment",
		"{}\n\n# the end":                              "line 3 has a comment",
		"{\n“cluster”: []}":                            "line 2 has single or typographic quotes",
		"{\n\u00a0\"cluster\": []}":                    "line 2 has a non-breaking space",
		"{\"cluster\": []\n\"run_as\": []}":            "line 1 lacks a comma",
		"{\n\"description\": \"C:\\data\"}":            "line 2 has a backslash",
		"{\n\"description\": \"open,\n\"cluster\":[]}": "line 2 has a string that is not closed",
		"{\n\"cluster\": [\n":                          "line 2 ends too early",
		"cluster: [monitor]":                           "line 1 has an invalid character 'c'",
		" null":                                        "must contain a JSON object",
	} {
		commandtest.Jeton(t, []string{"JETON_URL=http://127.0.0.1:1"}, file, "role", "create", "r", "--file", "-").Expect(t, exit.Failed, "", want)
	}
	commandtest.Jeton(t, nil, "", "role", "create", "r", "--replace", "--file", "").Expect(t, exit.Usage, "", "--file is empty")
}

func TestARoleFileMayBeUTF16(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET /_security/role/r": "404 {}", "GET /_jeton/config": "403 {}", "PUT /_security/role/r": `{"role":{"created":true}}`})
	file := "\xff\xfe"
	for _, c := range []byte("{\r\n\"cluster\": [\"monitor\"]}\r\n") {
		file += string([]byte{c, 0})
	}
	commandtest.Jeton(t, []string{"JETON_URL=" + a.URL}, file, "role", "create", "r", "--file", "-").Expect(t, exit.OK, "r was created\n", "")
	if got := a.LastRequest(); got != `PUT /_security/role/r?if_none_match=%2A {"cluster":["monitor"]}` {
		t.Error(got)
	}
}
