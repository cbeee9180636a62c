package processes_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// documented returns the section of a document with that heading.
func documented(t *testing.T, document, heading string) string {
	t.Helper()
	return testkit.ReadSection(t, filepath.Join("..", "..", "..", document), heading)
}

// lastBlock returns the last block in that language.
func lastBlock(section, language string) string {
	block, _, _ := strings.Cut(section[strings.LastIndex(section, "\n```"+language+"\n")+1:], "\n```\n")
	return strings.TrimPrefix(block, "```"+language+"\n") + "\n"
}

// joinSteps are the documented commands that admit a second machine with a join token.
func joinSteps(t *testing.T) []string {
	t.Helper()
	var steps []string
	for _, block := range codeBlock.FindAllStringSubmatch(documented(t, "docs/operate/cluster.md", "Let a node join"), -1) {
		for line := range strings.Lines(block[2]) {
			steps = append(steps, strings.Replace(strings.TrimSpace(line), "jeton ", "bin/jeton ", 1))
		}
	}
	return steps
}

// install makes the program bin/jeton in a directory.
func install(t *testing.T, dir string) {
	t.Helper()
	bin := filepath.Join(dir, "bin")
	if err := errors.Join(os.Mkdir(bin, 0o700), os.Symlink(programtest.Command(t).Path, filepath.Join(bin, "jeton"))); err != nil {
		t.Fatal(err)
	}
}

func TestTheREADMEReplicatesATokenAndJoinsANode(t *testing.T) {
	t.Parallel()
	inEveryShell(t, followTheREADME)
}

func followTheREADME(t *testing.T, reader reader) {
	t.Helper()
	replicate, join := documented(t, "README.md", "See a token replicate"), documented(t, "README.md", "Join a node")
	if first := codeBlock.FindStringSubmatch(reader.ports.Replace(replicate))[2]; !strings.Contains(strings.ReplaceAll(reader.dev.welcome, "\n  ", "\n"), first) {
		t.Errorf("jeton dev does not suggest the README's first example:\n%s", first)
	}
	if printed := strings.Replace(reader.dev.join, reader.dev.config(3), `"$DEV_DIR/node3/config"`, 1); !strings.Contains(join, printed) {
		t.Errorf("the README lacks the command that jeton dev prints: %s", printed)
	}
	reader.follow(replicate)
	before := len(reader.screen.String())
	reader.follow(join)
	output := jobStart.ReplaceAllString(strings.ReplaceAll(reader.screen.String()[before:], finished, ""), "")
	if want := typedLine.ReplaceAllString(lastBlock(join, "console"), ""); !shown(want).MatchString(output) {
		t.Errorf("the README shows\n%s\nbut the whole output is\n%s", want, output)
	}
	reader.paste("kill %1")
}

var (
	jobStart  = regexp.MustCompile(`(?m)^\[\d+\]( \d+)+\n`) // what an interactive shell prints for a background job
	typedLine = regexp.MustCompile(`(?m)^\$ .*\n`)
)

func TestTheTokenStoreWorksWithCurlAlone(t *testing.T) {
	t.Parallel()
	inEveryShell(t, func(t *testing.T, reader reader) {
		reader.follow(testkit.ReadFile(t, filepath.Join("..", "..", "..", "docs", "start", "token-store.md")))
	})
}

func TestTheTutorialStandsAlone(t *testing.T) {
	t.Parallel()
	inEveryShell(t, followTheTutorial)
}

func followTheTutorial(t *testing.T, reader reader) {
	t.Helper()
	tutorial := testkit.ReadFile(t, filepath.Join("..", "..", "..", "docs", "start", "tutorial.md"))
	browser := filepath.Join(t.TempDir(), "browser")
	testkit.WriteFile(t, browser, curlAsBrowser)
	reader.paste(fmt.Sprintf("chmod +x '%s'; export BROWSER='%[1]s'; unset JETON_TOKEN", browser))

	// The reader freezes and resumes `jeton dev` in its own terminal.
	defer func() { _ = reader.dev.cmd.Process.Signal(syscall.SIGCONT) }() // a frozen process cannot be stopped
	for _, step := range []struct {
		sentence string
		signal   syscall.Signal
	}{{"\nPress Ctrl-Z ", syscall.SIGSTOP}, {"\nEnter `fg` ", syscall.SIGCONT}} {
		before, after, ok := strings.Cut(tutorial, step.sentence)
		if !ok {
			t.Fatalf("the tutorial lacks %q", step.sentence)
		}
		reader.follow(before)
		if err := reader.dev.cmd.Process.Signal(step.signal); err != nil {
			t.Fatal(err)
		}
		tutorial = after
	}
	reader.follow(tutorial)
}

// curlAsBrowser signs the tutorial's user in, and follows the page's link back to `jeton login`.
const curlAsBrowser = `#!/bin/sh
curl "$(curl -d username=jane -d password=tutorial-password "$1" | sed -n 's/&amp;/\&/g; s/.*id="continue".* href="\([^"]*\)".*/\1/p')"
`

// typed runs the command in a shell on machine i, in the process's directory.
func (m *machines) typed(i int, p *programtest.Process, command string) *exec.Cmd {
	script := fmt.Sprintf("hostname machine%d && cd '%s' && %s", i, p.Dir, command)
	words := slices.Concat(m.on(i), []string{"unshare", "--uts", "sh", "-c", script})
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = programtest.Environ("PATH=" + os.Getenv("PATH"))
	return cmd
}

// The test runs the documented commands. Before it starts the new node as they say, it
// starts it once without network.host.
func TestTheDocumentedJoinWorksOnTwoMachines(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	m := newMachines(t, 2)
	steps := joinSteps(t)
	if len(steps) != 8 {
		t.Fatalf("the page has other steps: %q", steps)
	}
	create, start, login, joinToken, join, list := steps[0], steps[1], steps[2:5], steps[5], steps[6], steps[7]
	first, second := programtest.NewProcess(t, "first"), programtest.NewProcess(t, "second")
	install(t, first.Dir)
	install(t, second.Dir)

	if o := programtest.Finish(t, m.typed(1, first, create)); o.Code != exit.OK {
		t.Fatalf("%s: %+v", create, o)
	}
	first.Run(m.typed(1, first, "exec "+start))
	url := first.Ready()
	if want := "https://" + m.address(1) + ":9200"; url != want {
		t.Errorf("the first machine publishes %s, want %s", url, want)
	}
	password, err := os.ReadFile(filepath.Join(first.Dir, "data", "initial_password"))
	if err != nil {
		t.Fatal(err)
	}
	session := strings.Join(login, "; ")
	session = strings.Replace(session, "https://…:9200", url, 1)
	session = strings.Replace(session, "JETON_PASSWORD=…", "JETON_PASSWORD="+strings.TrimSpace(string(password)), 1)
	client := func(command string) programtest.Outcome {
		t.Helper()
		o := programtest.Finish(t, m.typed(1, first, session+"; "+command))
		if o.Code != exit.OK {
			t.Fatalf("%s: %s", command, o.Stderr)
		}
		return o
	}
	made := client(joinToken)
	if strings.Contains(made.Stderr, "warning") {
		t.Errorf("a token that other machines can use: %s", made.Stderr)
	}
	join = strings.Replace(join, "TOKEN", strings.TrimSpace(made.Stdout), 1)

	forgotten := strings.Replace(join, " -E network.host=_site_", "", 1)
	second.Run(m.typed(2, second, "exec "+forgotten))
	select {
	case <-second.Gone:
	case <-time.After(programtest.Patience):
		t.Fatal("a node that listens on loopback is neither admitted nor refused")
	}
	for _, says := range []string{"the cluster refused this node", "127.0.0.1:9300", "network.host"} {
		if !second.Logged(says) {
			t.Errorf("the refusal does not say %q", says)
		}
	}
	if nodes := client(list).Stdout; strings.Contains(nodes, "machine2") {
		t.Errorf("a node that nobody can reach is a member:\n%s", nodes)
	}

	second.Run(m.typed(2, second, "exec "+join))
	if url := second.Ready(); url != "https://"+m.address(2)+":9200" {
		t.Errorf("the second machine publishes %s", url)
	}
	testkit.Eventually(t, "two voters", func() error {
		nodes := client(list).Stdout
		if strings.Count(nodes, " voter ") != 2 || !strings.Contains(nodes, m.address(2)+":9300") {
			return fmt.Errorf("%s", nodes)
		}
		return nil
	})

	first.Kill()
	if err := os.RemoveAll(filepath.Join(first.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	if o := programtest.Finish(t, m.typed(1, first, start)); o.Code == exit.OK || !strings.Contains(o.Stderr, "also after losing a disk, use --join") {
		t.Errorf("the same start after a lost disk: %+v", o)
	}
}

// The test runs the nodes as systemd would, with directories of their own.
func TestTheDocumentedSettingsFormAClusterOfThreeMachines(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	m := newMachines(t, 3)
	section := documented(t, "docs/operate/cluster.md", "From `jeton dev` to three machines")
	secret := filepath.Join(t.TempDir(), "join_secret")
	programtest.Finish(t, programtest.Command(t, "join-secret", secret)).Expect(t, exit.OK, "", "")
	nodes := make([]*programtest.Process, 3)
	here := make([]*strings.Replacer, 3)
	for i := range nodes {
		n := programtest.NewProcess(t, fmt.Sprintf("node%d", i))
		config, data := filepath.Join(n.Dir, "config"), filepath.Join(n.Dir, "data")
		here[i] = strings.NewReplacer("10.0.0.", "10.77.0.", "/etc/jeton/join_secret", secret, "/etc/jeton", config, "/var/lib/jeton", data, "node.name: node0", "node.name: "+n.Name)
		testkit.WriteFile(t, filepath.Join(config, "jeton.yml"), here[i].Replace(lastBlock(section, "yaml")))
		n.Run(programtest.CommandWithin(t, m.on(i+1), "start", "--config", config))
		nodes[i] = n
	}
	for _, n := range nodes {
		n.Ready()
	}
	install(t, nodes[1].Dir)
	shell := m.typed(2, nodes[1], "PATH=bin:$PATH\n"+here[1].Replace(lastBlock(section, "sh")))
	if o := programtest.Finish(t, shell); o.Code != exit.OK || strings.Count(o.Stdout, "voter") != 3 {
		t.Errorf("the documented commands: %+v", o)
	}
}
