//go:build unix

package guards_test

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/codes"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
	"jeton/ops/finding"
)

const orders = "shop/orders"

// brokenEstate begins with the guarded services billing/ledger and shop/orders.
type brokenEstate struct {
	name     string
	nodes    int // 1 unless it is set
	damage   func(*estate)
	severity finding.Severity
	title    string
	state    finding.State // of shop/orders
	advice   string
	runbook  string        // a part of the runbook's remedy
	alert    string        // the alert for the same fault, if there is one
	repair   func(*estate) // follows the advice; nil runs the printed command
	fades    bool          // the finding outlasts the repair for a while

}

var brokenEstates = []brokenEstate{
	{
		name:     "the only guard is dead",
		damage:   func(e *estate) { e.call("/", 200); e.entrance.kill(); time.Sleep(absentAfter) },
		severity: finding.Critical, title: "shop/orders has no guard", state: finding.NoGuard,
		runbook: "Start the guard", alert: "JetonServiceWithoutGuard",
		advice: "start it", repair: (*estate).startGuard,
	},
	{
		name: "the only guard is dead, and has an outage time",
		damage: func(e *estate) {
			e.enter("service update shop/orders --outage 1h")
			time.Sleep(lostAfter)
			e.entrance.kill()
			time.Sleep(absentAfter)
			testkit.WantIn(e.T, e.finding("has no guard"), "even if you have started a new one")
		},
		severity: finding.Critical, title: "shop/orders has no guard", state: finding.NoGuard,
		runbook: "Start the guard", alert: "JetonServiceWithoutGuard",
		advice: "start it", repair: func(e *estate) { e.startGuard(); e.forgetGuard() },
	},
	{
		name:     "nothing enforces the rules",
		damage:   func(e *estate) { e.entrance.Stop() },
		severity: finding.Warning, title: "shop/orders has seen no request", state: finding.Unasked,
		runbook: "Start [a guard]",
		advice:  "start 'jeton guard'", repair: (*estate).startGuard,
	},
	{
		name:     "the service is observed",
		damage:   typing("service update shop/orders --observe"),
		severity: finding.Warning, title: "shop/orders is only observed", state: finding.Observed,
		runbook: "--mode enforce",
		advice:  "enforce them",
	},
	{
		name: "a caller has no rule",
		damage: func(e *estate) {
			e.enter("service update shop/orders --remove-rule web")
			e.call("/orders/7", 403)
		},
		severity: finding.Warning, title: "shop/orders refuses calls: no_rule", state: finding.Refusing,
		runbook: "add or extend a rule",
		advice:  "jeton service callers shop/orders", repair: typing("service update shop/orders --rule 'web: accounts=shop/web paths=/orders/7'"), fades: true,
	},
	{
		name: "a caller's token was revoked",
		damage: func(e *estate) {
			e.call("/", 200)
			e.enter("token revoke shop/web/app")
			e.call("/", 401)
		},
		severity: finding.Warning, title: "shop/orders refuses calls: unknown_credential", state: finding.Refusing,
		runbook: "give the caller a new token",
		advice:  "a new token", repair: typing("token create shop/web/app"), fades: true,
	},
	{
		name: "a token has expired in use",
		damage: func(e *estate) {
			e.enter("token create shop/web/short --expires 1m")
			e.call("/", 200)
			time.Sleep(time.Minute)
			e.call("/", 401)
		},
		severity: finding.Critical, title: "shop/web/short has expired", state: finding.Refusing,
		runbook: "--expires 90d", alert: "JetonExpiredTokenInUse",
		advice: "a new secret", fades: true,
	},
	{
		name:     "a token expires soon",
		damage:   (*estate).useTokenNearItsEnd,
		severity: finding.Warning, title: "tokens expire soon", state: finding.Enforced,
		runbook: "--expires 90d", alert: "JetonTokensExpire",
		advice: "rotate", repair: typing("token rotate shop/web/short --expires 90d --grace 0"),
	},
	{
		name: "a replaced guard may still admit callers",
		damage: func(e *estate) {
			e.enter("service update shop/orders --outage 1h")
			e.guard(orders).kill()
			time.Sleep(absentAfter)
		},
		severity: finding.Critical, title: "a lost guard may admit revoked callers", state: finding.Degraded,
		runbook: "declare it dead", alert: "JetonServiceOnOutageTime",
		advice: "reconnect it", repair: (*estate).forgetGuard,
	},
	{
		name: "a role mapping matches everybody",
		damage: func(e *estate) {
			e.putMapping(`{"username":"*"}`)
		},
		severity: finding.Critical, title: "1 role mapping matches everybody", state: finding.Enforced,
		runbook: "Require a group",
		advice:  "require a group", repair: func(e *estate) { e.putMapping(`{"groups":"staff"}`) },
	},
	{
		name: "a node is down", nodes: 3,
		damage:   func(e *estate) { e.cluster.Nodes[2].Stop(); time.Sleep(absentAfter) },
		severity: finding.Critical, title: "node2 is unreachable", state: finding.Enforced,
		runbook: "start the node", alert: "JetonNodeDown",
		advice: "start", repair: func(e *estate) { e.cluster.Nodes[2].RestartAtSameAddress() },
	},
}

func TestEveryViewShowsTheSameFindingsAndTheirRemediesWork(t *testing.T) {
	breakAndRepair(t, brokenEstates)
}

// breakAndRepair checks that every view shows the finding of each estate, and that its advice ends the finding.
func breakAndRepair(t *testing.T, estates []brokenEstate) {
	t.Helper()
	testkit.OnlyIn(t, testkit.Slow)
	t.Parallel()
	for _, broken := range estates {
		t.Run(broken.name, func(t *testing.T) {
			tell(t, cmp.Or(broken.nodes, 1), func(s *site) {
				e := newEstate(s)
				e.wantWell()
				broken.damage(e)
				f := e.wantFirst(broken.severity, broken.title, broken.state)
				testkit.WantIn(e.T, f.Remedy, broken.advice, f.Command)
				e.followToRunbook(broken)
				e.compareLimitedViews()
				e.codes() // it checks that they do not depend on the wording
				if f.Command != "" {
					e.enter(strings.TrimPrefix(f.Command, "jeton "))
				}
				if broken.repair != nil {
					// The command was only for looking, and must not have silenced the finding.
					e.wantFirst(broken.severity, broken.title, broken.state)
					broken.repair(e)
				}
				time.Sleep(absentAfter)
				e.call("/orders/7", 200)
				if broken.fades {
					time.Sleep(codes.RefusalRecentTime)
				}
				e.wantWell()
			})
		})
	}
}

// followToRunbook checks that the text of jeton status and the alert lead to the same remedy.
func (e *estate) followToRunbook(broken brokenEstate) {
	e.Helper()
	runbook := commandtest.RunbookOfFinding(e.T, e.Status(), broken.title)
	if broken.runbook == "" || !strings.Contains(runbook, broken.runbook) {
		e.Errorf("the runbook lacks the remedy %q:\n%s", broken.runbook, runbook)
	}
	if broken.alert != "" {
		ofAlert, _ := commandtest.RunbookOfAlert(e.T, broken.alert)
		testkit.WantIn(e.T, runbook, ofAlert)
	} else if strings.Contains(runbook, "- Alert") {
		e.Errorf("the runbook names an alert, but the estate does not:\n%s", runbook)
	}
}

func TestAStandingRefusalFadesAndHidesNoNewRefusal(t *testing.T) {
	tell(t, 1, func(s *site) {
		const noRule = "shop/orders refuses calls: no_rule"
		e := newEstate(s)
		e.enter("service update shop/orders --rule 'web: accounts=shop/web paths=/orders'")
		e.call("/admin", 403)
		testkit.WantIn(e.T, e.wantFirst(finding.Warning, noRule, finding.Refusing).Cause, "shop/web", "1 for this reason in the last 5 minutes", "GET /admin/…", "s ago")

		time.Sleep(codes.RefusalRecentTime)
		e.wantWell()
		testkit.WantIn(e.T, e.Status(), "note: service shop/orders refused calls of shop/web")
		if strings.Contains(e.page("services?show=refusing"), orders+" ") {
			e.Error("the console still lists the service as refusing")
		}

		for range 30 {
			e.call("/invoices", 403)
		}
		testkit.WantIn(e.T, e.wantFirst(finding.Critical, noRule, finding.Refusing).Cause, "(30 for this reason", "GET /invoices")
		e.call("/admin", 403)
		testkit.WantIn(e.T, e.wantFirst(finding.Critical, noRule, finding.Refusing).Cause, "GET /admin/…, GET /invoices/…")
		e.enter("service update shop/orders --rule 'invoices: accounts=shop/web paths=/invoices'")
		e.wantFirst(finding.Warning, noRule, finding.Refusing)
		if other := e.as("billing").Status("-o", "json"); strings.Contains(other, "shop/") {
			e.Errorf("a different team sees:\n%s", other)
		}

		time.Sleep(codes.RefusalRateMinutes * time.Minute)
		if line := e.finding("GET /admin"); line == "" || strings.Contains(line, "for this reason") {
			e.Errorf("without a refusal in five minutes, the finding is %q", line)
		}
		e.enter("account disable shop/web")
		e.call("/orders", 401)
		e.wantFirst(finding.Warning, "shop/orders refuses calls: account_disabled", finding.Refusing)
	})
}

func TestManyRefusalsStayCriticalWhileANodeIsDown(t *testing.T) {
	tell(t, 3, func(s *site) {
		e := newEstate(s)
		e.enter("service update shop/orders --remove-rule web")
		e.cluster.Nodes[2].Stop()
		time.Sleep(10 * time.Minute)
		for range 30 {
			e.call("/orders", 403)
		}
		testkit.WantIn(e.T, fmt.Sprint(e.compareViews().Findings.Of(finding.Critical)), "at least 30 for this reason")
	})
}

func TestEarlierCallsDoNotKeepAServiceEnforced(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*estate){
		"its guard has stopped":   func(e *estate) { e.entrance.Stop() },
		"its guard was forgotten": func(e *estate) { e.entrance.kill(); time.Sleep(absentAfter); e.forgetGuard() },
	} {
		t.Run(name, func(t *testing.T) {
			tell(t, 1, func(s *site) {
				e := newEstate(s)
				e.call("/", 200)
				e.wantWell()
				end(e)
				if state := e.compareViews().Services[orders].State; state != "called" {
					e.Errorf("the service is %s", state)
				}
				e.wantQuiet() // a service behind a gateway looks the same
			})
		})
	}
}

func TestADeadGuardIsNotSaidToAskTheNodes(t *testing.T) {
	tell(t, 1, func(s *site) {
		e := newEstate(s)
		e.entrance.kill()
		for range absentAfter / time.Second {
			time.Sleep(time.Second)
			if line := e.finding("ask a node"); line != "" && e.fleet(orders).Instances[0].State == "lost" {
				e.Fatal(line)
			}
		}
	})
}

func TestARotatedImportedKeyNeedsNoSecondRotation(t *testing.T) {
	tell(t, 1, func(s *site) {
		e, keys := newEstate(s), s.caFile+".csv"
		e.replace(keys, "account,name,value\nshop/web,old,q7Zr2mXv9LpT4wKc8NbY3hJd6FsG1aEu\n")
		e.Must("token", "import", keys)
		testkit.WantIn(e.T, fmt.Sprint(e.compareViews().Findings), "imported key")
		e.enter("token rotate shop/web/old --grace 30d")
		if found := fmt.Sprint(e.compareViews().Findings); strings.Contains(found, "imported key") {
			e.Error(found)
		}
	})
}

// estate is a site with a caller, and an administrator who is signed in to the console.
type estate struct {
	*site
	entrance *process // the guard of shop/orders
	token    string   // the last that a command has printed
	browser  *http.Client
}

func newEstate(s *site) *estate {
	roots, transport := x509.NewCertPool(), testkit.Transport(s.T)
	roots.AppendCertsFromPEM(s.cluster.CACert())
	transport.TLSClientConfig, transport.DisableKeepAlives = &tls.Config{RootCAs: roots}, true
	e := &estate{site: s, browser: &http.Client{Transport: transport}}
	e.browser.Jar, _ = cookiejar.New(nil) // it cannot fail
	s.service("billing/ledger")
	s.guard("billing/ledger")
	s.service(orders)
	s.Must("user", "create", "watcher", "--role", "monitor", "--new-password-file", s.caFile+".password")
	e.startGuard()
	e.enter("token create shop/web/app")
	return e
}

func (e *estate) startGuard() { e.entrance = e.guard(orders) }

func (e *estate) forgetGuard() { e.Must(e.remedy("fleet forget")...) }

func (e *estate) putMapping(field string) {
	story.Must(e.T, e.cluster.Leader(), http.MethodPut, "/_security/role_mapping/staff", `{"enabled":true,"roles":["shop"],"rules":{"field":`+field+`}}`)
}

func typing(line string) func(*estate) { return func(e *estate) { e.enter(line) } }

// enter runs a command line, which may have single quotes.
func (e *estate) enter(line string) {
	e.Helper()
	args := regexp.MustCompile(`'[^']*'|\S+`).FindAllString(line, -1)
	for i := range args {
		args[i] = strings.Trim(args[i], "'")
	}
	e.token = cmp.Or(regexp.MustCompile(`[\w+/=-]{50,}`).FindString(e.Printed(0, args...)), e.token)
}

func (e *estate) call(path string, want int) {
	e.Helper()
	r, _ := http.NewRequest(http.MethodGet, e.entrance.url+path, nil) // the URL is valid
	r.Header.Set("Authorization", "Bearer "+e.token)
	if status, body := e.read(e.browser.Do(r)); status != want {
		e.Fatalf("GET %s: %d %s, want %d", path, status, body, want)
	}
}

func (e *estate) read(resp *http.Response, err error) (status int, body string) {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
	defer resp.Body.Close()
	all, err := io.ReadAll(resp.Body)
	if err != nil {
		e.Fatal(err)
	}
	return resp.StatusCode, string(all)
}

// page returns the text of a page of the console. It signs in each time, because a story outlasts a session.
func (e *estate) page(name string) string {
	e.Helper()
	console := e.cluster.Nodes[0].URL() + "/_console/"
	e.read(e.browser.PostForm(console+"sign-in", url.Values{"username": {e.user}, "password": {nodetest.Password}}))
	_, body := e.read(e.browser.Get(console + name))
	return html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(body, " "))
}

func (e *estate) wantWell() {
	e.Helper()
	if r := e.compareViews(); len(r.Findings.Urgent()) > 0 || r.Services[orders].State != finding.Enforced {
		e.Fatalf("the estate is not well: %+v", r)
	}
}

func (e *estate) wantFirst(severity finding.Severity, title string, state finding.State) finding.Finding {
	e.Helper()
	r := e.compareViews()
	if len(r.Findings) == 0 || r.Findings[0].Severity != severity || r.Findings[0].Title != title || r.Services[orders].State != state {
		e.Fatalf("want %s %q first, and the state %s, in: %+v", severity, title, state, r)
	}
	return r.Findings[0]
}

// compareLimitedViews compares the overviews of a team, and of a user who sees only the nodes.
func (e *estate) compareLimitedViews() {
	e.Helper()
	defer func() { e.fleetUser = e.as("elastic") }()
	for user, hidden := range map[string]string{"shop": "other teams", "billing": "other teams", "watcher": "services"} {
		e.fleetUser = e.as(user)
		e.wantInOrder(fmt.Sprint(e.compareOverviews("the nodes of cluster").Findings.Of(finding.Notice)), "you may not see", hidden)
	}
}

// compareOverviews returns the report of status -o json, after checking that status and the overview show it.
func (e *estate) compareOverviews(wellHeadline string) (r finding.Report) {
	e.Helper()
	if err := json.Unmarshal([]byte(e.Status("-o", "json")), &r); err != nil {
		e.Fatal(err)
	}
	if !slices.IsSortedFunc(r.Findings, func(a, b finding.Finding) int { return a.Severity.Compare(b.Severity) }) || len(e.attention()) != len(r.Findings.Urgent()) {
		e.Fatalf("the findings are out of order, or differ from attention: %+v", r)
	}
	status := e.Status()
	if first, _, _ := strings.Cut(status, "\n"); strings.Contains(first, "green") && len(r.Findings.Of(finding.Critical)) > 0 {
		e.wantInOrder(first, "critical", "green")
	}
	e.wantFindings(status, r.Findings.Tally(), r.Findings)
	e.wantFindings(e.page(""), cmp.Or(r.Findings.Tally(), wellHeadline), inWords(r.Findings))
	return r
}

// compareViews is compareOverviews for every view.
func (e *estate) compareViews() finding.Report {
	e.Helper()
	time.Sleep(lostAfter) // guards report their calls every few seconds
	r := e.compareOverviews("is well")
	verdict, own, listCode := r.Services[orders], r.Findings.About(orders), 0
	if i := slices.IndexFunc(r.Findings, func(f finding.Finding) bool { return f.Code == "node_unreachable" }); i >= 0 {
		// A service's views do not know why a node is missing.
		own = append(own, finding.Finding{Severity: finding.Warning, Title: r.Findings[i].Node + " did not report"})
		listCode = 1
	}
	e.wantFindings(e.Printed(0, "service", "show", orders), string(verdict.State), own)
	e.wantFindings(e.page("service?service="+orders), orders+" "+verdict.State.Phrase(), inWords(own))

	first, second := "billing/ledger", orders
	state := fmt.Sprintf(`"state": %q`, verdict.State)
	e.wantInOrder(e.Printed(listCode, "service", "list", "-o", "json"), first, second, state)
	testkit.WantIn(e.T, e.Printed(0, "service", "show", orders, "-o", "json"), state)
	if verdict.Severity != "" {
		first, second = second, first
	}
	e.wantInOrder(e.Printed(listCode, "service", "list"), first, string(r.Services[first].State), second, string(r.Services[second].State))
	e.wantInOrder(e.page("services"), first+" "+r.Services[first].State.Phrase(), second+" "+r.Services[second].State.Phrase())
	return r
}

// inWords returns the findings with the console's headings, which have words in place of a reason's code.
func inWords(list finding.List) finding.List {
	list = slices.Clone(list)
	for i, f := range list {
		if subject, code, found := strings.Cut(f.Title, ": "); found {
			list[i].Title = subject + ": " + codes.ReasonPhrase(code)
		}
	}
	return list
}

func (e *estate) wantFindings(view, headline string, list finding.List) {
	e.Helper()
	parts := []string{headline}
	for _, f := range list {
		if f.Severity != finding.Notice {
			parts = append(parts, string(f.Severity), f.Title)
		}
		f.Command = "" // in JSON, the remedy has the command
		parts = append(append(parts, f.Lines()...), "runbook: jeton docs "+f.Code)
	}
	e.wantInOrder(view, slices.Compact(parts)...) // a title can be the whole cause
	if shown := len(severities.FindAllString(view, -1)); shown != len(list) {
		e.Fatalf("this view has %d findings, want %d:\n%s", shown, len(list), view)
	}
}

// severities matches the beginning of a finding, in a command's output or on a page.
var severities = regexp.MustCompile(`(?m)^(  critical|  warning|note): | (Critical|Warning|Notice) `)

func (e *estate) wantInOrder(view string, parts ...string) {
	e.Helper()
	rest := normalized(view)
	for _, part := range parts {
		var found bool
		if _, rest, found = strings.Cut(rest, normalized(part)); !found {
			e.Fatalf("%q is missing or out of order in:\n%s", part, normalized(view))
		}
	}
}

// times differ between views, because the clock advances and the console uses UTC.
var times = regexp.MustCompile(`\b(\d+[hms])+\b|\d{4}-\d\d-\d\d \d\d:\d\d( UTC)?`)

func normalized(text string) string {
	return strings.ToLower(strings.Join(strings.Fields(times.ReplaceAllString(text, "TIME")), " "))
}
