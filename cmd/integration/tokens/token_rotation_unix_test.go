//go:build unix

package tokens_test

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestAnOutputFileGetsOnlyTheSecretAndStdoutTheRestOfTheJSON(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		file := filepath.Join(t.TempDir(), "web.token")
		for _, line := range []string{"create shop/web/a", "rotate shop/web/a", "rotate shop/web/a --enroll"} {
			got := admin.Do("token "+line+" -o json --output-file", file)
			var printed struct{ Token map[string]any }
			if err := json.Unmarshal([]byte(got.Stdout), &printed); err != nil || got.Code != exit.OK || printed.Token["name"] != "a" {
				t.Fatalf("%s: %+v, %v", line, got, err)
			}
			words := strings.Fields(testkit.ReadFile(t, file))
			if _, hasValue := printed.Token["value"]; hasValue || len(words) != 1 || strings.Contains(got.Stdout+got.Stderr, words[0]) {
				t.Errorf("%s: the file has %q, and the command printed %+v", line, words, got)
			}
		}
	})
}

func TestARotationKeepsTheModeOfATokenFile(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		token := admin.Tokens["shop/web"]
		for _, c := range []struct {
			content       string
			before, after fs.FileMode
		}{
			{token, 0o640, 0o640},
			{token, 0o644, 0o644},
			{token, 0o400, 0o400},
			{"REPLACE_ME_WITH_THE_REAL_TOKEN", 0o644, 0o600},
			{"", 0o640, 0o640}, // prepared for its reader
			{"", 0o644, 0o600}, // from touch, so nobody chose to publish a secret
			{"my\nnotes", 0o644, 0o600},
		} {
			file := testkit.TempFile(t, c.content)
			if err := os.Chmod(file, c.before); err != nil {
				t.Fatal(err)
			}
			got := admin.Do("token rotate shop/web/t --yes --output-file", file)
			if info, err := os.Stat(file); err != nil || info.Mode() != c.after || got.Code != exit.OK || strings.Contains(got.Stderr, "warning") {
				t.Errorf("%v became %v, want %v: %+v, %v", c.before, info.Mode(), c.after, got, err)
			}
		}
	})
}

func TestAScriptRotatesAnImportedKeyIntoItsOwnFile(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const key = "sk_old_4f9a1c0b7d2e83a65b"
		admin, file := commandtest.NewOperator(t).WithAccounts("shop/web"), testkit.TempFile(t, key)
		admin.Input("account,name,value\nshop/web,old," + key + "\n").Succeeds("token import -")
		if err := os.Chmod(file, 0o644); err != nil {
			t.Fatal(err)
		}
		admin.Has(admin.Do("token rotate shop/web/t --output-file", file), exit.Failed, "--yes")
		admin.Has(admin.Do("token rotate shop/web/old --grace 0 --output-file", file), exit.OK, "rotated")
		if info, err := os.Stat(file); err != nil || info.Mode() != 0o644 {
			t.Errorf("the file's reader is locked out: %v, %v", info, err)
		}
	})
}

func TestATokenDoesNotOutliveItsDateByBecomingRenewable(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		admin.Succeeds("token create shop/web/dated --expires " + time.Now().AddDate(0, 0, 10).Format(time.DateOnly))
		admin.Exits(exit.Usage, "token rotate shop/web/dated --renewable", "--expires")
		admin.Succeeds("token rotate shop/web/dated --renewable --expires 30d")
		admin.Succeeds("token rotate shop/web/dated --renewable")
	})
}

func TestAScriptConfirmsARotationThatRevokesASecretInUse(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin, _ := withOldValuesInUse(t, 2)
		expectInUse := func(want int) {
			t.Helper()
			if list := admin.Must("token", "list"); strings.Count(list, "(in use)") != want {
				t.Errorf("want %d previous secrets in use:\n%s", want, list)
			}
		}
		admin.Do("token rotate shop/api/t0").Expect(t, exit.Failed, "", "--yes")
		admin.Do("token rotate shop/api/t0 --enroll --detailed-exit-codes").Expect(t, exit.Conflict, "", "still in use")
		expectInUse(2)
		admin.Succeeds("token rotate shop/api/t0 --yes")
		admin.Succeeds("token rotate shop/api/t1 --grace 0")
		expectInUse(0)
	})
}

func TestARenewableTokenTakesNoDate(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		admin.Succeeds("token create shop/web/renewable --renewable --expires 30d")
		admin.Succeeds("token create shop/web/enrolled --enroll")
		date := time.Now().AddDate(0, 0, 10).Format(time.DateOnly)
		before := admin.Must("token", "list", "-o", "json")
		for _, line := range []string{
			"create shop/web/a --renewable", "create shop/web/a --enroll",
			"rotate shop/web/t --renewable", "rotate shop/web/t --enroll",
			"rotate shop/web/renewable", "rotate shop/web/renewable --yes --grace 0", "rotate shop/web/enrolled",
		} {
			admin.Do("token "+line+" --expires", date).Expect(t, exit.Usage, "", "give a duration")
		}
		if after := admin.Must("token", "list", "-o", "json"); after != before {
			t.Errorf("a refused command has changed the tokens:\n%s", after)
		}

		admin.Do("token rotate shop/web/gone --expires", date).Expect(t, exit.Failed, "", "does not exist")
		admin.Do("token rotate shop/gone/t --expires", date).Expect(t, exit.Failed, "", "does not exist")
		for _, line := range []string{"create shop/web/a", "rotate shop/web/t", "rotate shop/web/renewable --renewable=false"} {
			admin.Succeeds("token "+line+" --expires "+date, "expires "+date)
		}
	})
}

func TestADateIsNotGivenToATokenThatCannotBeRead(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{
		"GET /_security/service/apps/ci/credential":                  `403 {"error":{"type":"security_exception","reason":"not allowed"}}`,
		"POST /_security/service/apps/ci/credential/token/t/_rotate": newValue,
	})
	date := time.Now().AddDate(0, 0, 10).Format(time.DateOnly)
	a.Run(t, "token", "rotate", "apps/ci/t", "--expires", date).Expect(t, exit.Failed, "", "give a duration")
	a.Run(t, "token", "rotate", "apps/ci/t", "--expires", "10d").Expect(t, exit.OK, "AAEAAWVs+/x\n", "rotated")
}
