package keyfile

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"
)

const key = "sk_old_4f9a1c0b7d2e83a65b10"

var sum = fmt.Sprintf("%x", sha256.Sum256([]byte(key)))

func TestAFileIsReadAsSpreadsheetsSaveIt(t *testing.T) {
	want := Key{Account: "shop/api", Name: "old", SHA256: sum, Expires: time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC).UnixMilli()}
	for _, text := range []string{
		"account,name,value,expires\nshop/api,old,KEY,2030-01-02",
		"sep=;\nAccount;Name;Value;Expires;\n;;;\n\nshop/api;old;KEY;2030/1/2;\n",
		"Our keys\n\nexpires\tvalue\tSHA-256\tname\taccount\n2030-01-02 00:00:00\t\t" + strings.ToUpper(sum) + "\told\tshop/api\n",
		`"account", "name", "note", "value", "expires"` + "\n" + `"shop/api", "old ", "a,` + "\n" + `""b""", "KEY", "2030-01-02T01:00:00.000+01:00"`,
		"account,name,value,expires\nshop/api,old,KEY,2030-01-02 00:00:00+00\nshop/api,old,KEY,2030-01-02 0:00",
	} {
		if rows, errs := parse(strings.ReplaceAll(text, "KEY", key)); errs != nil || len(rows) != 1 || rows[0].Key != want {
			t.Errorf("%q: %v, %v", text, rows, errs)
		}
	}
}

func TestAnErrorNamesItsRowAndNeverTheKey(t *testing.T) {
	const header = "account,name,value,expires\n\n"
	for text, want := range map[string]string{
		"a/b,c,KEY":                            "row 1: the header is missing",
		"Our keys\nAccount;Name;API Key":       "row 2: the header has no column value or sha256:",
		"service,name,KEY":                     "row 1: the header has no column account, and no column value",
		"account,name,value,expiry":            "row 1: column 4",
		"account,name,value,Value":             "row 1: there are two",
		"account,name,sha256\na/b,c,KEY":       "row 2: sha256 must have",
		header + "a/b,c,short":                 "row 3: the value is too short",
		header + "a/b,c,1.2E+31":               "row 3: a spreadsheet",
		header + "a/b,c,#NAME?":                "row 3: a spreadsheet",
		header + "a/b,c,123456789012345000000": "row 3: a spreadsheet",
		header + "a/b,c,":                      "row 3: the key is empty",
		header + "a/b,c,Bearer KEY":            "row 3: the value has a space",
		header + "KEY,c,KEY":                   "row 3: the account",
		header + "a/b,c,KEY,KEY":               "row 3: expires",
		header + "a/b,c,KEY,01/02/2030":        "row 3: expires",
		header + "a/b,c,KEY,,more":             "row 3: it has more cells",
		header + `a/b,c,"KEY`:                  "row 3: a quotation mark",
		header + "a/b,c,KEY\na/b,d,KEY":        "row 4: row 3 has the same key",
		header + "a/b,c,KEY\na/b,c,KEY2":       "row 4: row 3 has the same account",
	} {
		_, errs := parse(strings.ReplaceAll(text, "KEY", key))
		if got := fmt.Sprint(errs); !strings.Contains(got, want) || strings.Contains(got, key) {
			t.Errorf("%q: %s", text, got)
		}
	}
}

func TestJoinedFilesMayRepeatTheirHeader(t *testing.T) {
	const first = "account,name,value,note\na/b,one," + key + "1,\n"
	for _, header := range []string{"account,name,value,note", "\ufeffAccount, Name,Value,Note", "\ufeff\"account\",\"name\",\"value\",\"note\""} {
		if rows, errs := parse(first + header + "\na/b,two," + key + "2,\n"); errs != nil || len(rows) != 2 || rows[1].Line != 4 {
			t.Errorf("%q: %v, %v", header, rows, errs)
		}
	}
	_, errs := parse(first + "account,value,name\na/b," + key + "2,two\n")
	if len(errs) != 1 || !strings.HasPrefix(errs[0].Error(), "row 3: it is a second header") {
		t.Errorf("a header with other columns: %v", errs)
	}
}

func TestACommentOrAFenceIsNamed(t *testing.T) {
	const file = "account,name,value\na/b,c,KEY\n"
	for text, want := range map[string]string{
		"```csv\n" + file + "```":           "row 4: it is a Markdown code fence",
		file + "~~~":                        "row 3: it is a Markdown code fence",
		file + "\n # from the vault":        "if the line is a comment",
		file + `# the "old" keys`:           "if the line is a comment",
		file + "// one, two, three, four":   "if the line is a comment",
		file + "#a/b,d,KEY2":                "if the line is a comment",
		file + "a/b,d,KEY2 # old":           "it seems to end with a comment",
		"# " + file:                         "row 1: the header has no column account: rename or add it; it begins like a comment",
		"value,account,name\n#KEY,web,k":    "row 2: the account must have the form",
		"value,account,name\n#NAME?,a/b,c":  "row 2: a spreadsheet",
		"#,account,name,value\n#1,a/b,c,xy": "the value is too short",
	} {
		_, errs := parse(strings.ReplaceAll(text, "KEY", key))
		if got := fmt.Sprint(errs); len(errs) != 1 || !strings.Contains(got, want) || strings.Contains(got, key) {
			t.Errorf("%q: %s", text, got)
		}
	}
	rows, errs := parse("id,account,name,value\n# 1,a/b,c,eyJhbGciOiJSUzI1NiJ9.eyJpc3MiOiJodHRwczovL2EuZXhhbXBsZSJ9.c2lnbmF0dXJl")
	if errs != nil || len(rows) != 1 || !strings.Contains(rows[0].Warning, "like a comment") || !strings.Contains(rows[0].Warning, "is a JWT") {
		t.Errorf("a valid row that looks like a comment: %v, %v", rows, errs)
	}
}

func parse(text string) ([]Row, []RowError) {
	f := Read(text, []string{"note", "#", "id"})
	return f.Rows, f.Errors
}
