package keyfile

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func withColumn(name, cell string) string {
	return "account,name,value," + name + "\nshop/api,old," + key + "," + cell
}

func TestEveryUnknownColumnIsRefusedUntilItIsNamed(t *testing.T) {
	for _, c := range [][2]string{
		{"estado", "revocada"}, {"Status", "active"}, {"Read Only", "no"}, {"scopes", ""}, {"note", "mobile"}, {"", "mobile"},
	} {
		file := withColumn(c[0], c[1])
		if got := fmt.Sprint(Read(file, nil).Errors); !strings.Contains(got, "column 4 ("+strings.ToLower(c[0])) || !strings.Contains(got, "--ignore-column") {
			t.Errorf("%q: %s", c, got)
		}
		for _, ignorable := range [][]string{{"4"}, {c[0], "9"}} {
			if f := Read(file, ignorable); ignorable[0] != "" && (f.Errors != nil || len(f.Rows) != 1) {
				t.Errorf("%q with %q: %+v", c, ignorable, f)
			}
		}
	}
}

func TestAColumnInWindows1252IsNamedAsItIsShown(t *testing.T) {
	if f := Read(withColumn("propri\xe9taire", "Ren\xe9e"), []string{"Propriétaire"}); f.Errors != nil || len(f.Rows) != 1 {
		t.Errorf("%+v", f)
	}
}

func TestTheEmptyColumnsThatASpreadsheetAddsNeedNoName(t *testing.T) {
	if f := Read(withColumn(",", " ,"), nil); f.Errors != nil || len(f.Rows) != 1 {
		t.Errorf("%+v", f)
	}
}

func TestWhatStandsInForAKeyIsRefused(t *testing.T) {
	const nilUUID = "00000000-0000-0000-0000-000000000000"
	for cause, values := range map[string][]string{
		"masked":         {strings.Repeat("*", 24), "pk_" + strings.Repeat("*", 20) + "91ab", "sk-xxxxxxxxxxxxxxxxxxxx", "sk_live_4f9a1c0b7d...5b10", "sk_live_••••••••5b10"},
		"password hash":  {"$2y$10$" + key, "$argon2id$v=19$" + key, "pbkdf2_sha256$600000$" + key, "{SSHA}" + key, "$6$salt$" + key},
		"placeholder":    {strings.Repeat("z", 32), "<the-key-of-the-partner>", "${PARTNER_PRODUCTION_KEY}", "YOUR_API_KEY_GOES_HERE", "REDACTED-BY-THE-EXPORT", nilUUID},
		"secret store":   {"vault:v1:" + key, `"ENC[AES256_GCM,data:` + key + `]"`, "op://shop/partner/credential", "arn:aws:secretsmanager:eu-west-1:1:secret:k"},
		"column sha256":  {"sha256:" + sum},
		"around the key": {"'+" + key, "'" + key + "'", `"=""` + key + `"""`},
		"Windows-1252":   {key + "\xe9"},
	} {
		for _, value := range values {
			if _, errs := parse("account,name,value\na/b,c," + value); len(errs) != 1 || !strings.Contains(errs[0].Reason, cause) {
				t.Errorf("%q: %v", value, errs)
			}
		}
	}
	for _, value := range []string{"\n", "NULL", strings.Repeat("*", 24), nilUUID} {
		if _, errs := parse(fmt.Sprintf("account,name,sha256\na/b,c,%x", sha256.Sum256([]byte(value)))); !strings.Contains(fmt.Sprint(errs), "placeholder") {
			t.Errorf("the hash of %q: %v", value, errs)
		}
	}
}

func TestAFileIsReadAsDatabasesExportIt(t *testing.T) {
	raw := sha256.Sum256([]byte(key))
	for cells, expires := range map[string]int64{
		"NULL," + sum + ",NULL":  0,
		`\N,\x` + sum + ",-1":    0,
		key + ",null,1893456000": 1893456000000,
		"," + base64.StdEncoding.EncodeToString(raw[:]) + ",1893456000123": 1893456000123,
		"," + base64.RawURLEncoding.EncodeToString(raw[:]) + ",infinity":   0,
	} {
		rows, errs := parse("account,name,value,sha256,expires\na/b,c," + cells)
		if errs != nil || rows[0].SHA256 != sum || rows[0].Expires != expires {
			t.Errorf("%s: %v, %v", cells, rows, errs)
		}
	}
	for _, cells := range []string{sum[:42] + "0,", sum + ",20301231", sum + ",47848"} {
		if rows, errs := parse("account,name,sha256,expires\na/b,c," + cells); errs == nil {
			t.Errorf("%s is read as %v", cells, rows)
		}
	}
}

func TestRolesAreAListAndAnEmptyCellNarrowsNothing(t *testing.T) {
	for cell, want := range map[string][]string{
		"": nil, "[]": {}, "a": {"a"}, `"a, b"`: {"a", "b"}, "a;b": {"a", "b"}, `"[""a"",""b""]"`: {"a", "b"}, `"{a,b}"`: {"a", "b"},
	} {
		rows, errs := parse(withColumn("Roles", cell))
		if errs != nil || !slices.Equal(rows[0].RoleList(), want) || (rows[0].RoleList() == nil) != (want == nil) {
			t.Errorf("%s: %v, %v", cell, rows, errs)
		}
	}
}

func TestAFileOfManyCellsOrMistakesIsRefusedInLittleMemory(t *testing.T) {
	const header, size = "account,name,value\n", 20 << 20
	for name, c := range map[string]struct{ file, want string }{
		"a wide row":          {header + "\na/b,c," + key + "\n" + strings.Repeat(",", size), "row 4: it is longer than 1 MiB"},
		"a row of many lines": {header + strings.Repeat("\"\n\",", size/4), "row 2: it is longer than 1 MiB"},
		"a wide header":       {strings.Repeat(",", size), "row 1: it is longer than 1 MiB"},
		"many columns":        {"account,name,value" + strings.Repeat(",a", maxColumns), "row 1: it has more than 16384 columns"},
		"many mistakes":       {header + strings.Repeat("x\n", size/2), "row 2: the account"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, errs := parse(c.file)
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; len(errs) == 0 || !strings.HasPrefix(errs[0].Error(), c.want) || allocated > 256<<20 {
			t.Errorf("%s: %d MiB, %v", name, allocated>>20, errs[:min(1, len(errs))])
		}
	}
}

func TestRolesCountTowardsTheSizeOfAFile(t *testing.T) {
	file := "account,name,value,roles\n"
	for i := range 3 {
		file += fmt.Sprintf("a/b,k%d,%s%d,%s%d\n", i, key, i, strings.Repeat("r;", maxEntries/3), i)
	}
	if _, errs := parse(file); !strings.Contains(fmt.Sprint(errs), "split it") {
		t.Error(errs)
	}
}

func TestOnlyRowsWithAKeyCountTowardsTheSizeOfAFile(t *testing.T) {
	for about, filler := range map[string]string{
		"empty rows":          "\n" + strings.Repeat(strings.Repeat(",", MinLength)+"\n", maxEntries),
		"the lines of a cell": strings.Repeat("\nshop/api,old,"+key+",\""+strings.Repeat("see https://example.com\n", maxEntries/50)+"\"", 51),
	} {
		if err := CheckSize([]byte(withColumn("note", "") + filler)); err != nil {
			t.Errorf("%s: %v", about, err)
		}
	}
}
