package tokens_test

import (
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const detailed = " --detailed-exit-codes"

func TestARevocationDoesNotHideAFileTokenOfTheSameName(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		admin, holder := commandtest.OperatorAt(t, c.Leader()), c.Follower()
		config := " --config " + filepath.Dir(holder.ServiceTokens())
		admin.Succeeds("service-tokens create elastic/kibana twin" + config)
		hasFileToken := func() bool { return strings.Contains(admin.Succeeds("token list elastic/kibana").Stdout, holder.Name) }
		testkit.Eventually(t, "the node has read its file", hasFileToken)

		const create, revoke = "token create elastic/kibana/twin", "token revoke elastic/kibana/twin"
		warning := "warning: a file token named elastic/kibana/twin works on " + holder.Name
		admin.Succeeds(create+detailed, warning)
		admin.Succeeds("token show elastic/kibana/twin", warning)
		admin.Exits(exit.Failed, revoke, "was revoked", warning, "jeton service-tokens delete elastic/kibana twin")
		admin.Input(admin.Value(strings.Fields(create)...)).Exits(exit.Uncertain, "token revoke --value-file -"+detailed, "revoked on all nodes", warning)
		admin.Succeeds(create)
		admin.Exits(exit.Uncertain, revoke+detailed, "was revoked", warning)
		admin.Exits(exit.Uncertain, revoke+detailed, "there is no token", warning)
		admin.Exits(exit.Failed, revoke+" --ignore-not-found", warning)
		listed := admin.Input("elastic/kibana/twin\nelastic/kibana/other\n")
		listed.Exits(exit.Failed, "token revoke --names-file - --ignore-not-found", warning)
		listed.Exits(exit.Failed, "token revoke --names-file - --ignore-not-found --dry-run", warning)

		admin.Succeeds("service-tokens delete elastic/kibana twin" + config)
		testkit.Eventually(t, "the node has read its file again", func() bool { return !hasFileToken() })
		admin.Succeeds(revoke+" --ignore-not-found"+detailed, "ignored")

		holder.Stop()
		admin.Exits(exit.Failed, revoke+" --ignore-not-found", holder.Name+" did not answer")
		admin.Exits(exit.Uncertain, "token list elastic/kibana"+detailed)
		admin.WithAccounts("shop/web") // only built-in accounts have file tokens
		admin.Succeeds("token list shop/web" + detailed)
		admin.Exits(exit.Uncertain, "token list shop/web --unused 90d"+detailed, "uses there in the last minute are missing")
		admin.Succeeds("token revoke shop/web/absent --ignore-not-found" + detailed)
	})
}

func TestASecretThatIsNotFoundIsNeverIgnored(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		truncated := admin.Input(admin.Tokens["shop/web"][:30])
		truncated.Exits(exit.Usage, "token revoke --value-file - --ignore-not-found", "truncated")
		truncated.Exits(exit.NotFound, "token revoke --value-file -"+detailed)
		admin.Input(admin.Tokens["shop/web"]).Exits(exit.Usage, "token revoke --value-file - --dry-run", "token inspect")
		admin.Succeeds("token revoke shop/web/t --dry-run", "would be revoked")
		admin.Succeeds("token show shop/web/t")
	})
}

func TestAListSkipsATokenThatWasCreatedAgain(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/again", "shop/gone", "shop/old")
		csv := admin.Must("token", "list", "-o", "csv")
		time.Sleep(time.Second) // the CSV has whole seconds
		admin.Succeeds("token revoke shop/gone/t")
		admin.Succeeds("token revoke shop/again/t")
		admin.Succeeds("token create shop/again/t")
		admin.Succeeds("token rotate shop/old/t")

		const revoke = "token revoke --names-file - --ignore-not-found"
		for way, save := range testkit.WaysToSave() {
			o := admin.Input(save(csv)).Exits(exit.Conflict, revoke+" --dry-run"+detailed, "1 would be revoked, 1 not found, 1 skipped")
			rows := strings.Split(o.Stdout, "\n")
			if !strings.Contains(rows[1], "skipped") || !strings.Contains(rows[2], "not found") || !strings.Contains(rows[3], "would be revoked") {
				t.Errorf("saved with %s:\n%s", way, o.Text())
			}
		}
		admin.Input(csv).Exits(exit.Failed, revoke+" --dry-run -o json", `"newer_than_row": true`, `"skipped": true`, `"found": false`)

		admin.Input(csv).Exits(exit.Uncertain, revoke+detailed, "1 revoked, 1 not found, 1 skipped", "row 2: skipped")
		admin.Input(csv).Exits(exit.Conflict, revoke+detailed, "0 revoked, 2 not found, 1 skipped")
		admin.Input(csv).Exits(exit.Failed, revoke+" -o json", `"skipped": 1`)
		admin.Succeeds("token show shop/again/t")
	})
}

func TestAListSkipsARowWhoseNameASpreadsheetHasChanged(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		admin.Succeeds("account create shop/web")
		admin.Succeeds("token create shop/web/42")
		time.Sleep(time.Second) // the CSV has whole seconds
		admin.Succeeds("token create shop/web/0042")
		header, rows, _ := strings.Cut(strings.Replace(admin.Must("token", "list", "-o", "csv"), ",0042,", ",42,", 1), "\n")
		changed, intact, _ := strings.Cut(rows, "\n")

		admin.Input(header+"\n"+changed).Exits(exit.Failed, "token revoke --names-file -", "0 revoked, 0 not found, 1 skipped", "spreadsheet")
		// The token 42 has its own row here, and the command must still fail, because 0042 stays valid.
		admin.Input(header+"\n"+changed+"\n"+intact).Exits(exit.Failed, "token revoke --names-file -", "1 revoked, 0 not found, 1 skipped", "row 2: skipped")
		admin.Succeeds("token show shop/web/0042")
	})
}

func TestAListWithReformattedTimesWorksOrNamesTheCause(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		csv := admin.Must("token", "list", "-o", "csv")
		written := regexp.MustCompile(`\d{4}-[\d-]+T[\d:]+Z`).FindString(csv)
		created, err := time.Parse(time.RFC3339, written)
		if err != nil {
			t.Fatal(err)
		}
		with := func(cell string) commandtest.Terminal { return admin.Input(strings.Replace(csv, written, cell, 1)) }
		inBerlin := created.In(time.FixedZone("", 3600))
		for _, cell := range []string{created.Format(time.DateTime), created.Format("2006-01-02 15:04:05.000+00:00"), inBerlin.Format(time.RFC3339), ""} {
			with(cell).Succeeds("token revoke --names-file - --dry-run", "1 would be revoked")
		}
		for _, layout := range []string{"2006-01-02 15:04", "2006-01-02 15:04+00:00", time.DateOnly, "1/2/2006 15:04:05", "02.01.2006 15:04", "46279.38"} {
			with(created.Format(layout)).Exits(exit.Failed, "token revoke --names-file -", "nothing was revoked: row 2: ", "spreadsheet", "creation")
		}
		with(inBerlin.Format(time.DateTime)).Exits(exit.Failed, "token revoke --names-file -", "1 skipped", written, "spreadsheet")
	})
}

func TestAListWithAReviewersColumnIsRefused(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		header, row, _ := strings.Cut(admin.Value("token", "list", "-o", "csv"), "\n")
		tableHeader, tableRow, _ := strings.Cut(admin.Value("token", "list"), "\n")
		for list, column := range map[string]string{
			header + ",Decision\n" + row + ",KEEP":            `the column "decision"`,
			"decision," + header + "\nKEEP," + row:            `the column "decision"`,
			header + "\n" + row + ",KEEP":                     "column 19",
			header + ",\n" + row + ",KEEP":                    "column 19",
			row + ",KEEP":                                     "column 19",
			tableHeader + "  DECISION\n" + tableRow + " KEEP": `the column "decision"`,
			tableHeader + "\n" + tableRow + "  KEEP":          "column 7",
			tableHeader + "\n" + tableRow + " KEEP":           "column 7",
			"shop/web,t,index,KEEP":                           "column 4",
			header + ",used\n" + row + ",yes":                 `the column "used"`,
			row:                                               "",
			header + ",,\n" + row + ",,":                      "",
			tableHeader + "\n" + tableRow:                     "",
		} {
			if column == "" {
				admin.Input(list).Succeeds("token revoke --names-file - --dry-run", "1 would be revoked")
			} else {
				admin.Input(list).Exits(exit.Failed, "token revoke --names-file - --yes", "nothing was revoked", "Jeton did not write ("+column)
			}
		}
		admin.Succeeds("token show shop/web/t")
	})
}

func TestAListWithTheCallersOwnTokenIsRevokedWhole(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		admin.Succeeds("role create shop-admin --manage shop/*")
		story.AccountWithTokens(t, admin.Node, "shop/cleanup", 1000)
		story.AccountWithTokens(t, admin.Node, "shop/web", 1000)
		admin.Succeeds("account update shop/cleanup --role shop-admin")
		own := admin.With("JETON_PASSWORD=", "JETON_TOKEN="+admin.Value("token", "create", "shop/cleanup/first"))
		own.Input(own.Must("token", "list", "shop")).Succeeds("token revoke --names-file -"+detailed, "2001 revoked, 0 not found")
		own.Exits(exit.Denied, "whoami"+detailed)
	})
}

// A pipe gives such a list to token revoke, where half of a name could be the name of a different token.
func TestAListThatEndsEarlyHasOnlyWholeRows(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		story.AccountWithTokens(t, admin.Node, "shop/web", 300)
		half := func(_ *http.Response, body string) string { return body[:len(body)/2] }
		o := admin.Through(admin.Node.URL(), testkit.Transport(t), half).Exits(exit.Failed, "token list -o csv")
		if whole := admin.Must("token", "list", "-o", "csv"); !strings.HasPrefix(whole, o.Stdout) || !strings.HasSuffix(o.Stdout, "\n") {
			t.Errorf("the list ends with %q", o.Stdout[max(0, len(o.Stdout)-100):])
		}
	})
}

func TestTheDeletionOfAnAccountCanBePreviewedAndFinished(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		const preview = "account delete shop/web --dry-run"
		admin.Prints(admin.Do(preview+" --force"), exit.OK, "account shop/web token shop/web/t", "nothing was changed")
		admin.Exits(exit.Conflict, preview+detailed, "needs --force")
		admin.Exits(exit.Conflict, "account delete shop/web"+detailed, "has the tokens t")
		admin.Exits(exit.Failed, "account delete elastic/kibana --force --dry-run", "built-in")

		// This is the first step of the command, after which it may be interrupted.
		story.WantStatus(t, http.StatusOK, admin.Node.Do(http.MethodDelete, "/_security/service/shop/web?force=true", ""), "the deletion")
		const finish = "jeton account delete shop/web --force"
		admin.Exits(exit.Conflict, "account create shop/web"+detailed, finish)
		admin.Exits(exit.NotFound, "account update shop/web --description new"+detailed, finish)
		admin.Succeeds("account delete shop/web --ignore-not-found", finish)
		admin.Succeeds(preview+" --force -o json", `"shop/web/t"`)
		admin.FollowAdvice(admin.Exits(exit.NotFound, "account show shop/web"+detailed, finish).Stderr)
		admin.Exits(exit.NotFound, preview+" --force"+detailed, "create it with")
	})
}

func TestAnotherTeamsAccountIsNotSaidToBeMissing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("billing/api")
		admin.Succeeds("role create shop-admin --manage shop/*")
		admin.Succeeds("user create ann --role shop-admin --new-password-file -")
		ann := admin.As("ann", "a-new-password")
		for _, line := range []string{"account show", "account disable", "account update --description new", "trust list"} {
			for _, account := range []string{"billing/api", "billing/absent"} { // ann must not learn which exists
				if o := ann.Exits(exit.Denied, line+" "+account+detailed, "may not"); strings.Contains(o.Stderr, "create") {
					t.Errorf("jeton %s: %s", line, o.Stderr)
				}
			}
		}
		ann.Exits(exit.Denied, "account delete billing/api --force --ignore-not-found"+detailed)
		ann.Exits(exit.Denied, "token revoke billing/api/t --ignore-not-found"+detailed)
		ann.Input("billing/api/t").Exits(exit.Denied, "token revoke --names-file - --ignore-not-found"+detailed, "row 1")
		ann.Exits(exit.NotFound, "account show shop/absent"+detailed, "create it with")
	})
}
