package recovery_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// saved returns the path of a new backup.
func saved(w commandtest.Operator, flags ...string) string {
	w.Helper()
	path := filepath.Join(w.TempDir(), "jeton.backup")
	w.Must(append([]string{"backup", "save", path}, flags...)...)
	return path
}

func put(w commandtest.Operator, path, body string) {
	w.Helper()
	story.Must(w.T, w.Node, http.MethodPut, path, body)
}

func get(w commandtest.Operator, path string) string {
	w.Helper()
	return story.Must(w.T, w.Node, http.MethodGet, path, "").Body
}

func authenticates(w commandtest.Operator, credential nodetest.Option) bool {
	return w.Node.Do(http.MethodGet, story.WhoAmI, "", credential).Status == http.StatusOK
}

func TestARestoreIntoTheWrongClusterShowsItsPlanAndChangesNothing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		backup := saved(commandtest.NewOperator(t).WithAccounts("trial/app"))
		w := commandtest.NewOperator(t).WithAccounts("shop/web")

		w.Exits(exit.Failed, "backup restore "+backup, "deleted: not in the backup", "shop/web/t", "nothing was changed", w.Node.URL(), "--yes")
		w.Input(testkit.ReadFile(t, backup)).Exits(exit.Conflict, "backup restore - --detailed-exit-codes", "shop/web/t", "--yes")
		refused := w.Node.Do(http.MethodPost, story.RestorePath, testkit.ReadFile(t, backup))
		story.WantStatus(t, http.StatusConflict, refused, "a request without the header")
		testkit.WantIn(t, refused.Body, "X-Jeton-Confirm", `"plan":{`, `"what":"dropped","total":1,"names":["shop/web"]`)
		if !authenticates(w, nodetest.Bearer(w.Tokens["shop/web"])) {
			t.Fatal("the token is gone")
		}

		w.Succeeds("backup restore --yes "+backup, "restored: backup")
		if authenticates(w, nodetest.Bearer(w.Tokens["shop/web"])) {
			t.Error("the token has survived a confirmed restore")
		}
	})
}

func TestARestoreThatReplacesOnlyTheCAAsksToo(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		passphrase := testkit.TempFile(t, "a long enough passphrase\n")
		other, w := commandtest.NewOperator(t), commandtest.NewOperator(t)
		put(other, "/_security/role/same", `{}`)
		put(w, "/_security/role/same", `{}`)
		backup := saved(other, "--passphrase-file", passphrase)
		w.Exits(exit.Failed, "backup restore "+backup+" --passphrase-file "+passphrase, "would switch to the CA", "--yes")
	})
}

func TestNoBackupReplacesItsPassphrase(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, passphrase := commandtest.NewOperator(t), testkit.TempFile(t, "a long enough passphrase\n")
		onto := " " + passphrase + " --force --passphrase-file " + passphrase
		w.Exits(exit.Usage, "backup save"+onto, "is the passphrase file")
		w.Exits(exit.Usage, "backup decrypt "+saved(w, "--passphrase-file", passphrase)+onto, "is the passphrase file")
	})
}

func TestARestoreGivesBackNoRole(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		put(w, "/_security/role/old", `{"cluster":["all"]}`)
		put(w, "/_security/user/ann", `{"password":"a-long-password","roles":["superuser","staff"]}`)
		w.Succeeds("account create shop/web --role reader --role writer")
		w.Succeeds("account create shop/gone")
		backup := saved(w)

		put(w, "/_security/user/ann", `{"roles":["staff"]}`)
		w.Succeeds("account update shop/web --role reader --role superuser")
		w.Succeeds("role delete old")
		w.Succeeds("account delete shop/gone")
		w.Prints(w.Do("backup restore --yes "+backup), exit.OK, "user keeps its later change 1 ann", "service account loses later access 1 shop/web",
			"service account stays deleted 1 shop/gone", "role stays deleted 1 old", "export --from-backup")
		testkit.WantIn(t, get(w, "/_security/user/ann"), `"roles":["staff"]`)
		testkit.WantIn(t, get(w, "/_security/service/shop/web"), `"roles":["reader"]`)
		w.Exits(exit.Failed, "role show old")

		w.Succeeds("backup restore --yes --bring-back " + backup)
		testkit.WantIn(t, get(w, "/_security/user/ann"), `"roles":["superuser","staff"]`)
		w.Succeeds("role show old")
	})
}

// user update stores empty metadata, where user create stores none.
func TestARestoreThatLeavesAUserUnchangedAsksNothing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		w.Input("a-long-password").Succeeds("user create ann --role superuser --role viewer")
		backup := saved(w)
		w.Succeeds("user update ann --role viewer")
		w.Prints(w.Do("backup restore "+backup), exit.OK, "user keeps its later change 1 ann")
	})
}

func TestARestoreTakesBackALaterRule(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web", "ads/tracker")
		w.Must("service", "create", "shop/orders", "--rule", "web: accounts=shop/web", "--description", "Orders")
		backup := saved(w)

		w.Must("service", "update", "shop/orders", "--rule", "everybody: accounts=*/*", "--description", "For all")
		w.Calls("ads/tracker", "GET /", http.StatusOK)
		w.Prints(w.Do("backup restore --yes "+backup), exit.OK, "service reset to the backup 1 shop/orders")
		w.Calls("ads/tracker", "GET /", http.StatusForbidden)
		w.Calls("shop/web", "GET /", http.StatusOK)
	})
}

func TestARecordTakesTheBackupsVersionOnlyIfThatAdmitsNoMore(t *testing.T) {
	t.Parallel()
	const key = `{"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU","y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}`
	const otherKey = `{"kty":"EC","crv":"P-256","x":"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4","y":"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM"}`
	issuer := func(url, keys string) string { return `{"url":"` + url + `","jwks":{"keys":[` + keys + `]}}` }
	mapping := func(groups string) string { return `{"roles":["a"],"rules":{"field":{"groups":[` + groups + `]}}}` }
	service := func(account string) string { return `{"allow":{"r":{"accounts":["` + account + `"]}}}` }
	trust := func(subject string) string { return `{"issuer":"ci","claims":{"sub":"` + subject + `"}}` }
	for _, c := range []struct{ kind, path, narrow, wide, different string }{
		{"role", "/_security/role/r", `{"cluster":["monitor"]}`, `{"cluster":["all"]}`, `{"cluster":["manage_token"]}`},
		{"service", "/_jeton/service/shop/orders", service("shop/web"), service("*/*"), service("shop/api")},
		{"role mapping", "/_security/role_mapping/m", mapping(`"ops"`), mapping(`"ops","all"`), mapping(`"dev"`)},
		{"trust", "/_security/service/shop/web/credential/trust/main", trust("repo:shop/web"), trust("repo:shop/*"), trust("repo:shop/api")},
		{"issuer", "/_jeton/issuer/other", issuer("https://a.example", key), issuer("https://a.example", key+","+otherKey), issuer("https://b.example", key)},
	} {
		t.Run(c.kind, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				w := commandtest.NewOperator(t).WithAccounts("shop/web")
				w.Succeeds("settings set oauth.issuer=https://jeton.example")
				put(w, "/_jeton/issuer/ci", issuer("https://ci.example", key))
				put(w, c.path, c.wide)
				ofWide := saved(w)
				put(w, c.path, c.narrow)
				ofNarrow, narrow := saved(w), w.Must("export")

				w.Prints(w.Do("backup restore "+ofWide), exit.OK, c.kind+" keeps its later change")
				put(w, c.path, c.wide)
				w.Prints(w.Do("backup restore --yes "+ofNarrow), exit.OK, c.kind+" reset to the backup")
				if now := w.Must("export"); now != narrow {
					t.Errorf("after the restore:\n%s\nin the backup:\n%s", now, narrow)
				}
				w.Succeeds("backup restore "+ofNarrow, "no differences")

				put(w, c.path, c.different)
				w.Prints(w.Do("backup restore --dry-run "+ofNarrow), exit.OK, c.kind+" NOT restored")
				for range 2 {
					w.Prints(w.Do("backup restore "+ofNarrow), exit.Failed, c.kind+" NOT restored", "Not restored, because", "export --from-backup")
				}
			})
		})
	}
}

// A role that has all actions of a privilege holds it, so fewer actions admit more callers.
func TestNoRestoreChangesTheActionsOfAPrivilege(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		put(w, "/_security/privilege", `{"shop":{"edit":{"actions":["data:read"]}}}`)
		backup := saved(w)
		put(w, "/_security/privilege", `{"shop":{"edit":{"actions":["data:read","data:write"]}}}`)
		w.Prints(w.Do("backup restore "+backup), exit.Failed, "application privilege NOT restored 1 shop/edit")
		testkit.WantIn(t, get(w, "/_security/privilege"), "data:write")
	})
}

func TestANewerBackupOfTheOldClusterNeedsBringBack(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		old := commandtest.NewOperator(t).WithAccounts("shop/web")
		monday := saved(old)
		replacement := nodetest.Bearer(old.Value("token", "rotate", "shop/web/t", "--grace", "0"))
		tuesday := saved(old)

		w := commandtest.NewOperator(t)
		w.Succeeds("backup restore " + monday)
		w.Exits(exit.Failed, "backup restore --yes "+tuesday, "common history", "nothing was changed", "--bring-back")
		w.Succeeds("backup restore --yes --bring-back " + tuesday)
		if authenticates(w, nodetest.Bearer(old.Tokens["shop/web"])) || !authenticates(w, replacement) {
			t.Error("the token does not have Tuesday's secret")
		}
		old.Exits(exit.Failed, "backup restore --yes "+saved(w), "common history") // failing back
	})
}

func TestARestoreLeavesAnAdministrator(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		backup := saved(w)
		put(w, "/_security/user/ann", `{"password":"a-long-password","roles":["superuser"]}`)
		ann := w.As("ann", "a-long-password")
		ann.Succeeds("user disable elastic")
		ann.Exits(exit.Failed, "backup restore --yes "+backup, "no enabled user would be a superuser", "jeton user enable elastic")

		reset := "reset-password --batch --silent --config " + filepath.Join(w.Node.Dir, "config") + " --url " + w.Node.URL() + " -u "
		password := strings.TrimSpace(w.Succeeds(reset + "elastic").Stdout)
		elastic := w.As("elastic", password)
		elastic.Succeeds("user disable ann")
		if authenticates(w, story.As("ann", strings.TrimSpace(w.Succeeds(reset+"ann").Stdout))) {
			t.Error("a new password has enabled an ordinary user")
		}
		elastic.Succeeds("backup restore --yes " + backup)
		elastic.Input(nodetest.Password + "\n").Succeeds("user password elastic")
	})
}

func TestElasticKeepsItsPassword(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		trial := commandtest.NewOperator(t)
		trial.Input("the-trials-password\n").Succeeds("user password elastic")
		trial.Terminal = trial.As("elastic", "the-trials-password")
		backup := saved(trial)
		trial.Input(nodetest.Password + "\n").Succeeds("user password elastic")

		w := commandtest.NewOperator(t)
		for _, flags := range []string{"", "--bring-back"} {
			w.Succeeds("backup restore -o json "+backup+" "+flags, `"elastic_password": "kept"`)
			if authenticates(w, story.As("elastic", "the-trials-password")) {
				t.Errorf("elastic has the trial's password after 'backup restore %s'", flags)
			}
		}
	})
}

func TestANewClusterTakesTheSettingsThatItHasNotSet(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		old := commandtest.NewOperator(t)
		old.Succeeds("settings set auth.consistency=quorum auth.lease=3s namespace.budget=10mb autopilot.repair=false service_token.max_lifetime=30d")
		backup := saved(old)

		w := commandtest.NewOperator(t)
		w.Succeeds("settings set auth.lease=4s")
		before := w.Must("settings", "list")
		w.Succeeds("backup restore --dry-run "+backup, "auth.consistency", "namespace.budget")
		if after := w.Must("settings", "list"); after != before {
			t.Errorf("a dry run has changed the settings:\n%s", after)
		}
		w.Succeeds("backup restore --id first "+backup, "auth.consistency", "namespace.budget")
		taken := []string{"auth.consistency quorum", "auth.lease 4s", "namespace.budget 10mb", "autopilot.repair false", "service_token.max_lifetime 30d"}
		w.Prints(w.Do("settings list"), exit.OK, taken...)

		// The first attempt may end between the restore and the settings.
		w.Succeeds("settings set namespace.budget=")
		w.Succeeds("backup restore --id first "+backup, "namespace.budget")
		w.Prints(w.Do("settings list"), exit.OK, taken...)

		w.Succeeds("settings set namespace.budget=")
		time.Sleep(time.Hour)
		w.Succeeds("backup restore --id first " + backup)
		w.Prints(w.Do("settings list"), exit.OK, "namespace.budget 64mb")

		old.Succeeds("settings set auth.consistency=")
		old.Succeeds("backup restore "+backup, "no differences")
	})
}

func TestOnlyBringBackMakesANewClusterAvailable(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		old, w := commandtest.NewOperator(t), commandtest.NewOperator(t)
		old.Succeeds("settings set auth.consistency=available")
		backup := saved(old)
		w.Succeeds("backup restore "+backup, "jeton settings set auth.consistency=available")
		w.Prints(w.Do("settings list"), exit.OK, "auth.consistency lease")
		w.Succeeds("backup restore --bring-back " + backup)
		w.Prints(w.Do("settings list"), exit.OK, "auth.consistency available")
	})
}

func TestASettingThatTheNewClusterRefusesIsNamed(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		old := commandtest.OperatorAt(t, nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"request.timeout=2m"}}).Nodes[0])
		old.Succeeds("settings set auth.lease=1m namespace.budget=10mb")
		w := commandtest.NewOperator(t)
		w.Exits(exit.Failed, "backup restore "+saved(old), "restored: backup", "not taken from the backup, and the node's log says why: auth.lease\n")
		w.Prints(w.Do("settings list"), exit.OK, "namespace.budget 10mb")
	})
}

func TestBelowItsFeatureLevelABackupOfThisClusterNeedsBringBack(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		held := nodetest.Options{Settings: []string{"node.max_feature_level=17"}}
		w := commandtest.OperatorAt(t, nodetest.StartWith(t, 1, held).Nodes[0])
		backup := saved(w)
		w.Succeeds("account create shop/later")
		w.Exits(exit.Failed, "backup restore --yes "+backup, "only with --bring-back", "node.max_feature_level")
		w.Exits(exit.Failed, "backup restore --bring-back "+backup, "shop/later", "--yes")
		w.Succeeds("backup restore --yes --bring-back "+backup, "shop/later")
		w.Succeeds("backup restore "+saved(commandtest.NewOperator(t).WithAccounts("shop/web")), "service token")
	})
}
