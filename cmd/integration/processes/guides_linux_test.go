package processes_test

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// guide says how to follow a page. The test types every console block, in an empty directory and with a
// new cluster, and compares each command's whole output. The other fields supply what the page says in prose.
type guide struct {
	page     string            // below docs/
	needs    string            // a program without which the test is skipped
	sample   bool              // the page starts from the sample setup
	files    map[string]string // by file name, the language of the first block, which the reader saves
	setup    string            // commands to run first
	before   map[string]string // commands to run before the first command that contains the key
	paste    []string          // the sh blocks that contain one of these strings run too
	leaveOut []string          // the console blocks that contain one of these strings do not run
}

var guides = []guide{
	{
		page: "protect/services.md",
		before: map[string]string{"service callers": `
			CART=$(jeton token create shop/cart/laptop) CHECK=$JETON_URL/_jeton/check/shop/stock/items
			curl "$CHECK"
			curl -H "Authorization: Bearer $CART" "$CHECK" "$CHECK" "$CHECK"`},
	},
	{page: "protect/access.md", sample: true, paste: []string{"--tls auto"}},
	{page: "protect/guards.md", sample: true},
	{page: "protect/tls.md", sample: true, paste: []string{"--tls auto"}},
	{
		page:   "protect/apply.md",
		files:  map[string]string{"billing.yml": "yaml"},
		before: map[string]string{"--prune": "jeton token create billing/cron/nightly; sed -i /cron/d billing.yml"},
	},
	{
		page:  "protect/import.md",
		files: map[string]string{"keys.csv": "csv"},
		setup: "jeton account create shop/web; jeton account create ops/deploy; sed -i s/,2030-/,$(($(date +%Y) + 1))-/ keys.csv", // the key must not have expired
	},
	{
		page:  "protect/migration.md",
		files: map[string]string{"keys.csv": "csv"},
		setup: "mkdir -p etc/nginx/conf.d; for name in shop/web ops/deploy billing/report; do jeton account create $name; done",
		before: map[string]string{"service callers": `
			gateway() { curl -H 'X-Forwarded-For: 127.0.0.1' "$@" "$JETON_URL/_jeton/check/shop/orders/orders"; }
			for key in $(grep -o 'EXAMPLE.*' keys.csv); do gateway -H "X-API-Key: $key"; done
			gateway`,
			"--imported": `gateway -H "X-API-Key: $(grep -m1 -o 'EXAMPLE.*' keys.csv)"`},
		paste: []string{"service suggest"},
	},
	{page: "call/callers.md", sample: true, leaveOut: []string{"--as-me"}}, // needs an identity provider
	{
		page:   "call/tokens.md",
		setup:  "mkdir -p etc/apps",
		before: map[string]string{"leaked.txt": "jeton token create apps/ci/laptop --output-file leaked.txt"},
	},
	{
		page:   "call/oauth.md",
		setup:  "jeton service update shop/orders --service-url http://127.0.0.1:8000", // as in callers.md
		sample: true,
		before: map[string]string{"$ACCESS": `ACCESS=$(cut -d '"' -f 4 last-output)`},
	},
	{page: "access/users.md"},
	{
		page: "operate/scripts.md",
		setup: `jeton account create shop/web; for host in host1 host2 host3; do jeton token create shop/web/$host; done
			jeton token list shop -o csv >unused.csv`,
		before: map[string]string{"--dry-run": "sleep 1; jeton token revoke shop/web/host3; jeton token create shop/web/host3"}, // the CSV has whole seconds
	},
	{
		page:     "operate/node-credentials.md",
		setup:    `echo kims-password >kim.txt; mkdir etc; ln -s "$DEV_DIR/node0/config" etc/jeton`,
		leaveOut: []string{"--all-nodes"}, // needs three nodes
	},
	{
		page: "access/teams.md",
		before: map[string]string{"account create shop/api": `
			echo anns-password | jeton user create ann --role shop-admin
			export JETON_USER=ann JETON_PASSWORD=anns-password`},
	},
	{
		page: "operate/backup.md",
		setup: `echo a long passphrase >pass.txt
			jeton account create shop/web; jeton token create shop/web/host1; jeton token create shop/web/host2`,
		before:   map[string]string{"--dry-run": "jeton token revoke shop/web/host2; jeton token create shop/web/host3"},
		paste:    []string{"shop.yml"},
		leaveOut: []string{"restored: "}, // needs a second cluster
	},
	{
		page:  "operate/upgrade.md",
		needs: "jq",
		setup: `echo a long passphrase >pass.txt
			jeton service create shop/orders --rule 'incident-42: accounts=ops/repair expires=4h'
			jeton service create shop/stock --service-url https://stock.example --tls auto --tls-host old.example`,
		leaveOut: []string{"restored: "}, // needs an older release; see test/releases
	},
}

func TestTheGuidesShowRealOutput(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	for _, g := range guides {
		t.Run(g.page, func(t *testing.T) {
			t.Parallel()
			if _, err := exec.LookPath(g.needs); g.needs != "" && err != nil {
				t.Skipf("%s is not installed", g.needs)
			}
			newGuideReader(t).follow(g)
		})
	}
}

// guideReader is a terminal whose background jobs write to jobs.log, so that the screen shows only the
// output of the typed command.
type guideReader struct {
	*terminal
	dir   string
	local *strings.Replacer // from the guides' ports and paths to the test's
}

func newGuideReader(t *testing.T) guideReader {
	t.Helper()
	// The tutorial's test runs the real sample service. Building it for each guide would cost too much.
	greeter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintln(w, "Hello,", r.Header.Get("Remote-User"))
	}))
	t.Cleanup(greeter.Close)
	local := []string{" &\n", " >>jobs.log 2>&1 &\n", "/etc/", "etc/", "go run ", "# ", "http://127.0.0.1:8080", greeter.URL}
	for _, port := range []string{"8000", "8001", "8003", "8201", "8443"} {
		_, free, _ := net.SplitHostPort(testkit.FreeAddress(t))
		local = append(local, port, free)
	}
	path, dir := installed(t), t.TempDir()
	dev := startDev(t, t.TempDir(), path, "--nodes", "1", "-E", "xpack.security.authc.password_hashing.algorithm=bcrypt4")
	term := openTerminal(t, path, dev.export)
	term.paste(fmt.Sprintf("cd '%s'; unset JETON_TOKEN; : >jobs.log", dir))
	t.Cleanup(func() {
		if t.Failed() {
			testkit.ShowLog(t, "the background jobs", testkit.ReadFile(t, filepath.Join(dir, "jobs.log")))
		}
	})
	return guideReader{term, dir, strings.NewReplacer(local...)}
}

// transcriptStep matches a command, which a backslash may continue, and its output.
var transcriptStep = regexp.MustCompile(`(?m)^\$ ((?:.*\\\n)*.*)\n((?:(?:[^$\n].*)?\n)*)`)

func (r guideReader) follow(g guide) {
	r.t.Helper()
	page := r.local.Replace(testkit.ReadFile(r.t, filepath.Join("..", "..", "..", "docs", g.page)))
	for name, language := range g.files {
		_, content, _ := strings.Cut(page, "```"+language+"\n")
		content, _, _ = strings.Cut(content, "```")
		testkit.WriteFile(r.t, filepath.Join(r.dir, name), content)
	}
	if g.sample {
		r.paste(r.local.Replace(lastBlock(documented(r.t, "docs/protect/services.md", "Sample setup"), "sh")))
		r.waitLogged("… msg=ready …\n")
	}
	r.paste(r.local.Replace(g.setup))

	pending, followed := maps.Clone(g.before), 0
	for _, block := range codeBlock.FindAllStringSubmatch(page, -1) {
		language, content := block[1], block[2]
		inBlock := func(part string) bool { return strings.Contains(content, part) }
		if language == "sh" && slices.ContainsFunc(g.paste, inBlock) {
			r.paste(content)
		}
		if language != "console" || slices.ContainsFunc(g.leaveOut, inBlock) {
			continue
		}
		for _, step := range transcriptStep.FindAllStringSubmatch(content, -1) {
			for part, commands := range pending {
				if strings.Contains(step[1], part) {
					r.paste(r.local.Replace(commands))
					delete(pending, part)
				}
			}
			r.check(step[1], step[2])
		}
		followed++
	}
	if r.t.Logf("followed %d console blocks", followed); followed == 0 {
		r.t.Error("the page has no transcript; remove its row")
	}
	for part := range pending {
		r.t.Errorf("no command contains %q; update the page's row", part)
	}
}

// retried matches the commands that may run too early: before a server listens, or before a call is counted.
var retried = regexp.MustCompile(`^(curl|jeton service callers) `)

// check types a command, and compares its output with the output that the page shows.
func (r guideReader) check(command, want string) {
	r.t.Helper()
	switch {
	case strings.HasSuffix(command, "&"):
		r.paste(command)
		r.waitLogged(want)
	case retried.MatchString(command):
		testkit.Eventually(r.t, "the page's output", func() error { return r.compare(command, want) })
	default:
		if err := r.compare(command, want); err != nil {
			r.t.Error(err)
		}
	}
}

// waitLogged waits until a background job has logged the lines. Jobs write JSON to a file, whereas the pages
// show the text format of a terminal.
func (r guideReader) waitLogged(lines string) {
	r.t.Helper()
	asText := strings.NewReplacer(`{"`, "", `":"`, "=", `","`, " ", `"}`, "")
	testkit.Eventually(r.t, lines, func() bool {
		return showsOutput("…\n"+lines+"…\n", asText.Replace(testkit.ReadFile(r.t, filepath.Join(r.dir, "jobs.log"))))
	})
}

// compare runs a command, which must fail exactly if the page shows an error.
func (r guideReader) compare(command, want string) error {
	r.t.Helper()
	// A command that asks for a password must not read the shell's input.
	hasFailed := strings.Contains(r.paste("{ "+command+"\n} <<<a-typed-password >last-output 2>&1 || echo nonzero"), "nonzero")
	got := testkit.ReadFile(r.t, filepath.Join(r.dir, "last-output"))
	if !showsOutput(want, got) || hasFailed != strings.Contains("\n"+want, "\njeton: ") {
		return fmt.Errorf("$ %s\nthe page shows\n%s\nbut the output (failed: %t) is\n%s", command, want, hasFailed, got)
	}
	return nil
}

// varying matches the times, sizes, log indexes and access tokens in a page or in output.
var varying = regexp.MustCompile(`\d{4}-\d\d-\d\d[ T][\d:-]+Z?|\d+ (bytes|records)|[\d.]+k?b of|log index \d+|"access_token":"[^"]+"`)

var spaces, trailingSpaces = regexp.MustCompile(` +`), regexp.MustCompile(`(?m) +$`)

// showsOutput reports whether a page shows the whole output. "…" stands for a part of a line, or for any
// number of lines if it has a line to itself. Columns may differ in width.
func showsOutput(page, output string) bool {
	normalize := func(s string) string {
		s = spaces.ReplaceAllString(trailingSpaces.ReplaceAllString(s, ""), " ")
		return strings.TrimSuffix(varying.ReplaceAllString(s, "VARIES"), "\n") + "\n"
	}
	var expression strings.Builder
	for line := range strings.Lines(normalize(page)) {
		if strings.TrimSpace(line) == "…" {
			expression.WriteString(`(.*\n)*`)
		} else {
			expression.WriteString(strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*"))
		}
	}
	return regexp.MustCompile("^" + expression.String() + "$").MatchString(normalize(output))
}

func TestAPageMustShowTheWholeOutput(t *testing.T) {
	t.Parallel()
	const output = "warning: no role\nlevel  15, until 2030-01-02 03:04\n"
	for page, want := range map[string]bool{
		"warning: …\nlevel 15, until 2026-12-29 18:54\n": true,
		"…\nlevel 15, …\n":                               true,
		"…\nlevel 11, …\n":                               false,
		"level 15, …\n":                                  false,
		"warning: …\n":                                   false,
		"":                                               false,
	} {
		if got := showsOutput(page, output); got != want {
			t.Errorf("showsOutput(%q) = %t", page, got)
		}
	}
}
