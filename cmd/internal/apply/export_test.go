package apply

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"jeton/client"
	"jeton/internal/testing/testkit"
	"jeton/model/account"
)

func recordOf(kind Kind, name string, body any) client.Record {
	return client.Record{Kind: kind, Name: name, Body: json.RawMessage(compact(body))}
}

func TestOddButValidRecordsAreExportedForApply(t *testing.T) {
	longest := strings.Repeat("n", 256) + "/" + strings.Repeat("s", 256) // the first release allowed it
	var deep any = "leaf"
	for range 9 {
		deep = object{"a": []any{deep}}
	}
	clusters := [][]client.Record{
		{recordOf(Account, longest, object{"roles": []string{}}), recordOf(Trust, longest+"/main", object{"issuer": "ci"})},
		{recordOf(Role, "deep", account.Descriptor{Metadata: object{"a": deep}})},
	}
	for _, text := range []string{
		"", "\x00", "\x7f", "\u009f", "\ufffd", "a\ufeffb", "\ufffe", "\uffff", "\u2028", "a\r\nb", "\t", "${HOME}", "```", "---", "...", "<<", "=", "? a", "a,b", "/a:b,c", "/a: b",
		"%TAG ! " + strings.Repeat("x", 70), "Ã©", "ÿþ", "\u00a0", "-\u00a0a", "a\u00a0\u00a0b:\u00a0", strings.Repeat("k", 2000), strings.Repeat("a\u00a0 ", 400),
		"-----BEGIN X-----\n", "AB\n", "Infinity", "NaN", "true", "0x1f", "1_000", "12:30:45", "!a", "&a", "*/*", "{id}",
	} {
		clusters = append(clusters, []client.Record{
			recordOf(Role, "odd", account.Descriptor{Description: text[:min(len(text), 999)], Metadata: object{"k": object{text: []any{text}}, "k" + text: text}}),
			recordOf(Account, "a/b", object{"roles": []string{text}, "description": text}),
			recordOf(Trust, "a/b/c", object{"issuer": "ci", "claims": object{text: text}}),
			recordOf("service", "a/b", object{"description": text, "public": []string{text}, "allow": object{"no": object{"roles": []string{text}}}}),
		})
	}
	for _, records := range clusters {
		actual := client.Configuration{Records: records}
		file, err := Export(actual, nil, "here")
		if err == nil {
			err = CheckExport(file, actual)
		}
		if err != nil {
			t.Errorf("%.400v\n%.400s", err, file)
		}
	}
}

func TestAnExportThatApplyWouldRefuseIsRecognized(t *testing.T) {
	many := func(n int, text string) (records []client.Record) {
		for i := range n {
			records = append(records, recordOf(Role, fmt.Sprint("r", i), object{"metadata": object{"text": text}}))
		}
		return records
	}
	for want, records := range map[string][]client.Record{
		"16 MiB":                 many(3, strings.Repeat("\u202e", 1<<20)), // only the escapes make it too large
		"keys and list items":    many(2, strings.Repeat(",", maxItems/2)),
		`unknown key "networks"`: {recordOf(Account, "a/b", object{"networks": []string{"10.0.0.0/8"}})},
	} {
		actual := client.Configuration{Records: records}
		file, err := Export(actual, nil, "here")
		if err != nil {
			t.Fatal(err)
		}
		testkit.WantError(t, CheckExport(file, actual), want)
	}
}
