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

func TestAColumnThatLimitsAKeyIsRefusedUntilItIsNamed(t *testing.T) {
	for _, c := range [][2]string{
		{"status", "revoked"}, {"Status", "pending"}, {"key_state", "2"}, {"isActive", "FALSE"}, {"active", "false"},
		{"deleted_at", "2025-01-01"}, {"is_inactive", "true"}, {"read_only", "1"}, {"Read Only", "yes"}, {"can_write", "no"},
		{"scopes", ""}, {"role", "viewer"}, {"permissions", "orders"}, {"allowed_ips", "10.0.0.0/8"}, {"IP", "10.0.0.1"},
		{"ends_at", "2030-01-01"}, {"notAfter", "2030-01-01"}, {"ttl", "3600"}, {"rate_limit", "10"},
		{"uses_remaining", "0"}, {"type", "restricted"}, {"replaced_by", "k2"}, {"superseded_at", "2025-01-01"}, {"has_access", "false"}, {"permissions", "none"},
		{"note", "was revoked in May"}, {"type", "read-only"}, {"note", "DO NOT USE"}, {"", "disabled"}, {"note", "r\xe9voqu\xe9e"},
	} {
		file := withColumn(c[0], c[1])
		if got := fmt.Sprint(Read(file, nil).Errors); !strings.Contains(got, "column 4 ("+strings.ToLower(c[0])) || !strings.Contains(got, "--ignore-column") {
			t.Errorf("%q: %s", c, got)
		}
		for _, ignorable := range [][]string{{"4"}, {c[0], "9"}} {
			if f := Read(file, ignorable); ignorable[0] != "" && (f.Errors != nil || f.Ignored != nil || len(f.Rows) != 1) {
				t.Errorf("%q with %q: %+v", c, ignorable, f)
			}
		}
	}
}

func TestAHarmlessColumnIsNamedAndRefusesNothing(t *testing.T) {
	for _, c := range [][2]string{
		{"status", "Active"}, {"is_active", "t"}, {"deleted_at", "NULL"}, {"read_only", "false"}, {"description", "shipping"},
		{"last_used_ip", "10.0.0.1"}, {"created_at", "2020-01-01"}, {"note", "replaces the revoked key"}, {"", "mobile"},
		{"allowed_ips", ""}, {"activated_at", "2020-01-01"}, {"access_count", "3"},
		{"propri\xe9taire", "Ren\xe9e"},
	} {
		if f := Read(withColumn(c[0]+",", c[1]+","), nil); f.Errors != nil || len(f.Rows) != 1 || len(f.Ignored) != 1 || f.Ignored[0].Number != 4 {
			t.Errorf("%q: %+v", c, f)
		}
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
