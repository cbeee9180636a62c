package apply

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/model/trust"
	"jeton/store/records"
)

// filesOf names the texts a.yml, b.yml and so on.
func filesOf(texts ...string) (files []File) {
	for i, text := range texts {
		files = append(files, File{string(rune('a'+i)) + ".yml", []byte(text)})
	}
	return files
}

func mustRead(t *testing.T, texts ...string) *Wanted {
	t.Helper()
	w, err := Read(filesOf(texts...))
	if err != nil {
		t.Fatalf("%v\n%s", err, strings.Join(texts, "\n"))
	}
	return w
}

func sample(t *testing.T) string {
	t.Helper()
	return testkit.ReadFile(t, "testdata/shop.yml")
}

func bodies(w *Wanted) map[string]string {
	all := map[string]string{}
	for id, r := range w.records {
		all[id.String()] = string(r.body)
	}
	return all
}

func TestAFileMeansTheSameHoweverItIsSaved(t *testing.T) {
	want := bodies(mustRead(t, sample(t)))
	for name, save := range testkit.WaysToSave() {
		if got := bodies(mustRead(t, save(sample(t)))); !maps.Equal(got, want) {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestValuesMeanWhatIsWritten(t *testing.T) {
	got := bodies(mustRead(t, `
x-ci: &ci
  issuer: github
  single_use: Yes
accounts:
  shop/a:
    enabled: no
    description: 2024
    roles: &roles [b, 007, b, no]
    trusts:
      main:
        <<: *ci
        single_use: off
        roles: []
        claims: {repository_id: 042, big: 12345678901234567890123, ref: 1.10, sha: 12e45, protected: true, day: 2024-01-02}
---
accounts:
  shop/b:
  shop/c: {roles: *roles}
  shop/d: {roles: one}
`))
	want := map[string]string{
		"account shop/a":    `{"description":"2024","enabled":false,"roles":["007","b","no"]}`,
		"account shop/b":    `{"roles":[]}`,
		"account shop/c":    `{"roles":["007","b","no"]}`,
		"account shop/d":    `{"roles":["one"]}`,
		"trust shop/a/main": `{"claims":{"big":"12345678901234567890123","day":"2024-01-02","protected":"true","ref":"1.10","repository_id":"042","sha":"12e45"},"issuer":"github","roles":[],"single_use":false}`,
	}
	if !maps.Equal(got, want) {
		t.Errorf("got\n%v\nwant\n%v", got, want)
	}
}

func TestAllErrorsAreReportedWithFileAndLine(t *testing.T) {
	_, err := Read(filesOf(`acounts: {}
roles:
  superuser: {}
  bare:
  r:
    clustr: [monitor]
    applications:
      - application: inventory
        privilege: [read]
    run_as: {a: b}
accounts:
  shop/a:
    role: [x]
    enabled:
    token: abc
    roles: a, b
    trusts:
      main:
        roles:
        claims:
          ref: !main
          sub: “x”
          env: [a, b]
          env: c
  ci: {}
`, "accounts:\n  shop/a: {}\nissuers: [github]\n", "accounts:\n\tshop/b: {}\n", "x-caf\xe9: 1 # caf\xe9\n"))
	want := []string{
		`a.yml:1: unknown key "acounts"; did you mean "accounts"?`,
		`a.yml:3: role superuser: it is built in`,
		`a.yml:4: role bare: it has no privileges below it; write {}`,
		`a.yml:6: role r: unknown key "clustr"; did you mean "cluster"?`,
		`a.yml:9: role r: unknown key "privilege"; did you mean "privileges"?`,
		`a.yml:10: role r: it is refused: failed to parse role. expected field [run_as]`,
		`a.yml:13: account shop/a: unknown key "role"; did you mean "roles"?`,
		`a.yml:14: account shop/a: enabled must be true or false`,
		`a.yml:15: account shop/a: unknown key "token"; these files hold no secrets`,
		`a.yml:16: account shop/a: roles must be a list`,
		`a.yml:19: trust shop/a/main: roles has no value: write []`,
		`a.yml:21: trust shop/a/main: the claim "ref" begins with !`,
		`a.yml:22: trust shop/a/main: the claim "sub" has typographic quotes`,
		`a.yml:23: trust shop/a/main: the claim "env" must be one string`,
		`a.yml:24: trust shop/a/main: claims has the key "env" twice, first in line 23`,
		`a.yml:25: account ci: the name must have the form NAMESPACE/SERVICE`,
		`b.yml:2: account shop/a: it is also defined at a.yml:12`,
		`b.yml:3: issuers must be a map`,
		`c.yml:2: the line is indented with a tab`,
		`d.yml:1: the line `,
	}
	problems, _ := errors.AsType[Problems](err)
	if !slices.EqualFunc(problems, want, func(p Problem, prefix string) bool { return strings.HasPrefix(p.String(), prefix) }) {
		t.Errorf("%v\nwant\n%s", err, strings.Join(want, "\n"))
	}
}

func TestInputThatIsEmptyOrTooLargeIsRefused(t *testing.T) {
	laughs := "x-0: &0 [ha, ha]\n"
	for i := range 40 {
		laughs += fmt.Sprintf("x-%d: &%[1]d [*%d, *%[2]d]\n", i+1, i)
	}
	for _, c := range []struct{ text, want string }{
		{"", "a.yml: the file is empty"},
		{"# accounts:\n---\naccounts:\n", "a.yml: the file is empty"},
		{laughs, "the aliases make the input larger than 16 MiB"},
		{"accounts: &all\n  shop/a: *all\n", "a.yml:2: the alias *all is inside the value that it names"},
		{strings.Repeat(" ", MaxSize+1), "more than 16 MiB"},
	} {
		_, err := Read(filesOf(c.text))
		testkit.WantError(t, err, c.want)
	}
}

// A PUT replaces the whole record, so apply would erase a field that the files cannot have.
func TestTheFilesHaveEveryFieldThatAPutReplaces(t *testing.T) {
	for kind, settings := range map[Kind]reflect.Type{
		Account: reflect.TypeFor[records.AccountSettings](), Issuer: reflect.TypeFor[trust.Issuer](), Trust: reflect.TypeFor[trust.Trust](),
	} {
		for field := range settings.Fields() {
			key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if !slices.Contains(keysOf(kind), key) && !slices.Contains(keysOf(kind), strings.ToLower(field.Name)) {
				t.Errorf("the files lack the field %s of %s", field.Name, settings)
			}
		}
	}
}

// tree creates files, and links for the values that begin with "->".
func tree(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if target, link := strings.CutPrefix(text, "->"); link {
			if err := os.Symlink(target, path); err != nil {
				t.Skip(err)
			}
		} else if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestADirectoryGivesEachYAMLFileOnce(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"a repository": {map[string]string{
			"a.yml": "1", "teams/b.YAML": "2", "README.md": "", "a.yml~": "", ".github/ci.yml": "", ".#a.yml": "->nowhere",
		}, "a.yml=1 teams/b.YAML=2"},
		"a ConfigMap whose links are being updated": {map[string]string{
			"..2026_1/a.yml": "1", "..2026_1/old.yml": "1", "..2026_2/a.yml": "2", "..2026_2/new.yml": "2", "..data": "->..2026_2",
			"a.yml": "->..data/a.yml", "old.yml": "->..data/old.yml",
		}, "a.yml=2 new.yml=2"},
	} {
		dir := tree(t, c.files)
		files, err := Files(dir)
		var got []string
		for _, f := range files.Files {
			got = append(got, filepath.ToSlash(f.Name[len(dir)+1:])+"="+string(f.Data))
		}
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%s: %v %v", name, got, err)
		}
	}
}

func TestADirectoryThatCannotBeReadWholeIsRefused(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"b.yml":                      {"a.yml": "", "b.yml": "->gone.yml"},
		"a link to a directory that": {"a.yml": "", "teams/all": "->.."},
		"has no file whose name":     {"a.txt": ""},
	} {
		_, err := Files(tree(t, files))
		testkit.WantError(t, err, want)
	}
}
