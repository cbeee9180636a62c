package cli_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

// These terminals have no address and no credentials, because the manual needs no cluster.

func TestEveryPageOfTheManualIsPrintedAsItIs(t *testing.T) {
	t.Parallel()
	at, repository, printed := commandtest.NewTerminal(t), os.DirFS("../../.."), 0
	err := fs.WalkDir(repository, "docs", func(page string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(page) != ".md" {
			return err
		}
		printed++
		if at.Jeton("docs", page).Stdout != testkit.ReadFile(t, "../../../"+page) {
			t.Errorf("jeton docs %s does not print that file", page)
		}
		return nil
	})
	if err != nil || printed < 50 {
		t.Errorf("%d pages were printed: %v", printed, err)
	}
	testkit.WantIn(t, at.Must("docs"), "# The manual", "operate/runbooks.md")
}

func TestASectionIsFoundByEveryNameThatAnOperatorSees(t *testing.T) {
	t.Parallel()
	at := commandtest.NewTerminal(t)
	for heading, names := range map[string][]string{
		"## A full disk": {"docs/operate/disk.md#a-full-disk", "disk#a-full-disk", "../operate/disk.md#a-full-disk", "disk.md#a-full-disk;", "#a-full-disk", "a-full-disk",
			"[a full disk](disk.md#a-full-disk)."},
		"### JetonDiskLow": {
			"disk_low", "DISK_LOW", "JetonDiskLow", "jetondisklow", "docs/operate/runbooks.md#jetondisklow",
			"https://git.example.com/jeton/blob/main/docs/operate/runbooks.md#jetondisklow",
		},
		"# Recover from a loss": {"recovery", "recovery.md", "operate/recovery", "/usr/share/doc/jeton/docs/operate/recovery.md", "docs/operate/recovery.md."},
		"## Let a node join":    {"cluster.md#let-a-node-join"}, // only one of the two pages has that section
	} {
		want := at.Jeton("docs", names[0]).Stdout
		if !strings.HasPrefix(want, heading+"\n") {
			t.Errorf("jeton docs %s prints\n%s", names[0], want)
		}
		for _, name := range names[1:] {
			if got := at.Jeton("docs", name); got.Code != exit.OK || got.Stdout != want {
				t.Errorf("jeton docs %s: %+v", name, got)
			}
		}
	}
}

func TestASectionHasItsSubsectionsAndEndsBeforeTheNextSection(t *testing.T) {
	t.Parallel()
	section := commandtest.NewTerminal(t).Must("docs", "upgrade#keep-an-upgrade-reversible")
	testkit.WantIn(t, section, "### With Helm", "--set maxFeatureLevel=0")
	if strings.Contains(section, "## Feature levels") {
		t.Errorf("the section goes on:\n%s", section)
	}
}

func TestAFindingWithTwoCausesHasBothRunbooks(t *testing.T) {
	t.Parallel()
	commandtest.NewTerminal(t).Succeeds("docs file_invalid", "### JetonFileInvalid", "### JetonTLSFilesBad")
}

// The reader of a runbook has only the program, so each link must work as it is written.
func TestEveryLinkOfTheRunbooksCanBeFollowed(t *testing.T) {
	t.Parallel()
	at := commandtest.NewTerminal(t)
	runbooks := at.Must("docs", "runbooks") + at.Must("docs", "recover-from-a-lost-majority")
	targets := map[string]bool{}
	for _, link := range regexp.MustCompile(`\]\(([^)]+)\)`).FindAllStringSubmatch(runbooks, -1) {
		targets[link[1]] = true
	}
	for target := range targets {
		if strings.HasPrefix(target, "#") {
			t.Errorf("a shell takes %s for a comment; write the page's name before it", target)
		}
		if got, want := at.Jeton("docs", target), at.Jeton("docs", path.Join("docs/operate", target)); got.Code != exit.OK || got.Stdout != want.Stdout {
			t.Errorf("jeton docs %s: %s", target, got.Stderr)
		}
	}
	at.Succeeds("docs no_leader", "as in: jeton docs 'recovery.md#recover-from-a-lost-majority'")
}

func TestANameThatTheManualLacksSaysWhatToTry(t *testing.T) {
	t.Parallel()
	at := commandtest.NewTerminal(t)
	at.Exits(exit.Usage, "docs tokens", "docs/call/tokens.md, docs/reference/tokens.md")
	at.Exits(1, "docs no_leadr", "did you mean 'jeton docs no_leader'?")
	at.Exits(1, "docs disk#no-such-section", "jeton docs docs/operate/disk.md")
	at.Exits(1, "docs lost majority", "such as docs/operate/recovery.md#recover-from-a-lost-majority")
	at.Exits(1, "docs ../monitoring/alerts.yml", "only the Markdown pages")
	at.Exits(1, "docs ../../../etc/passwd", "jeton docs --search TEXT")
	at.Exits(exit.NotFound, "docs a_later_code"+detailed, "this release's manual")
	if o := at.Jeton("docs", "Tr0ub4dor&3-password"); o.Code != 1 || strings.Contains(o.Stderr, "Tr0ub4dor") {
		t.Errorf("a pasted password gives %+v", o)
	}
}

func TestASearchListsSectionsThatCanBePrinted(t *testing.T) {
	t.Parallel()
	at := commandtest.NewTerminal(t)
	// The page has a link and code spans within these words.
	found := at.Must("docs", "--search", "RAFT or raft/snapshots,\nis nearly full")
	if rows := strings.Split(strings.TrimSpace(found), "\n"); len(rows) != 2 || !strings.HasPrefix(at.Must("docs", strings.Fields(rows[1])[0]), "### JetonDiskLow") {
		t.Errorf("the search found\n%s", found)
	}
	at.Succeeds("docs --search JetonNotWatched -o json", `"section": "docs/operate/runbooks.md#jetonnotwatched"`)
	at.Succeeds("docs --search no-page-has-this", "no section contains that text")
	at.Exits(exit.Usage, "docs --search full disk", "in quotes")
	at.Exits(exit.Usage, "docs --search=", "--search is empty")
}

func TestHelpAboutAPagePrintsThatPage(t *testing.T) {
	t.Parallel()
	at := commandtest.NewTerminal(t)
	at.Succeeds("help runbooks", "# Runbooks")
	at.Succeeds("help backup", "Usage:") // the command, although a page has that name too
	at.Exits(exit.Usage, "help somethingelse", `no help for "somethingelse"`, "jeton docs")
	at.Exits(exit.Usage, "help Tr0ub4dor&3-password", "[redacted]")
}

func TestAnErrorThatCitesAPageSaysHowToReadIt(t *testing.T) {
	t.Parallel()
	commandtest.NewOperator(t).Input(`{"cluster": ["look"]}`).Exits(1, "role create ops --file -", "to read that page, run: jeton docs docs/reference/privileges.md")
}
