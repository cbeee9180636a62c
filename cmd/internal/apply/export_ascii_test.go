package apply

import (
	"bytes"
	"testing"
	"unicode"

	"jeton/client"
)

// PowerShell 5 decodes a program's output with the console's code page before it writes a redirected file.
func TestAnExportIsASCIIAndReadsBackEqual(t *testing.T) {
	for _, text := range []string{"Gäste", `\ä`, "客人", "🎉", "𠮷", "\U000e0041", "\ufffd"} {
		actual := client.Configuration{Records: []client.Record{
			recordOf(Account, "a/b", object{"roles": []string{text}, "description": text}),
			recordOf(Trust, "a/b/c", object{"issuer": "ci", "claims": object{text: text}}),
		}}
		asYAML, err := Export(actual, nil, "here")
		if err != nil {
			t.Fatal(err)
		}
		asJSON, err := AsJSON(asYAML)
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range [][]byte{asYAML, asJSON} {
			if err := CheckExport(file, actual); err != nil || bytes.ContainsFunc(file, func(r rune) bool { return r > unicode.MaxASCII }) {
				t.Errorf("%v\n%s", err, file)
			}
		}
	}
}
