package processes_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
	"jeton/node/settings"
)

// terminal is a shell with the export line of `jeton dev`.
type terminal struct {
	t        *testing.T
	keyboard io.Writer
	screen   testkit.Log
}

// installed returns a PATH on which this program is jeton.
func installed(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	install(t, dir)
	return filepath.Join(dir, "bin") + ":" + os.Getenv("PATH")
}

func needPrograms(t *testing.T, programs ...string) {
	t.Helper()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
}

// openTerminal starts a shell in the root of the repository, and pastes the export line.
func openTerminal(t *testing.T, path, export string) *terminal {
	t.Helper()
	needPrograms(t, "bash", "curl", "go")
	// As on a terminal. Errors go to stdout, because curl writes to stderr byte by byte, and another
	// command's output would land in the middle of its line.
	home := t.TempDir()
	testkit.WriteFile(t, filepath.Join(home, ".curlrc"), "silent\nno-buffer\nnoproxy = *\nshow-error\nstderr = -\n")

	term := &terminal{t: t}
	shell := exec.Command("bash")
	shell.Dir, shell.Stdout, shell.Stderr, shell.WaitDelay = filepath.Join("..", "..", ".."), &term.screen, &term.screen, programtest.Patience
	shell.Env = append(os.Environ(), testkit.AsProgram(), "JETON_TOKEN=", "CURL_HOME="+home, "XDG_CONFIG_HOME="+home, "PATH="+path)
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // job control must not take the test's terminal
	keyboard, err := shell.StdinPipe()
	if err == nil {
		err = shell.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = shell.Process.Signal(syscall.SIGTERM) // a failed test may have left it in a loop
		if _ = shell.Wait(); t.Failed() {
			t.Logf("the terminal shows:\n%s", term.screen.String())
		}
	})
	term.keyboard = keyboard
	term.paste(`set -m; trap 'for job in $(jobs -p); do kill -9 -- -$job; done' EXIT; trap 'echo "` + failed + `$BASH_COMMAND"' ERR; ` + export)
	return term
}

// The shell prints these markers after a command that failed, and after a block.
const failed, finished = "[failed] ", "[finished]\n"

// jobNotice is what the shell says about a background job, whenever it notices the job's end.
var jobNotice = regexp.MustCompile(`(?m)^(\[\d+\][+-]? +|bash: line \d+: +\d+ | +\d+ )(Done|Killed|Terminated|Exit).*\n`)

// paste enters a block of commands at once, and returns their output when all have succeeded.
func (term *terminal) paste(commands string) string {
	term.t.Helper()
	before := len(term.screen.String())
	fmt.Fprintf(term.keyboard, "%s\nprintf '%s'\n", commands, finished)
	var output string
	testkit.EventuallyWithin(term.t, 3*programtest.Patience, "the end of "+commands, func() (done bool) {
		output, _, done = strings.Cut(term.screen.String()[before:], finished)
		return done
	})
	if strings.Contains(output, failed) {
		term.t.Fatalf("a command failed in\n%s", commands)
	}
	return jobNotice.ReplaceAllString(output, "")
}

// reader follows the documents, with a cluster from `jeton dev`.
type reader struct {
	*terminal
	dev   devRun
	ports *strings.Replacer // from the documents' ports to free ones
}

func newReader(t *testing.T, open func(t *testing.T, path, export string) *terminal) reader {
	t.Helper()
	path := installed(t)
	dev := startDev(t, t.TempDir(), path)
	t.Cleanup(func() {
		if log, err := os.ReadFile(filepath.Join(dev.dir, "node3.log")); err == nil && t.Failed() {
			testkit.ShowLog(t, "node3", string(log))
		}
	})
	_, guard, _ := net.SplitHostPort(testkit.FreeAddress(t))
	_, proxy, _ := net.SplitHostPort(testkit.FreeAddress(t))
	ports := []string{"127.0.0.1:8080", testkit.FreeAddress(t), "8000", guard, "8001", proxy}
	for i := range 4 {
		s, _, err := settings.Read(dev.config(i), nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		ports = append(ports, strconv.Itoa(9200+i), strconv.Itoa(s.HTTPPort), strconv.Itoa(9300+i), strconv.Itoa(s.TransportPort))
	}
	return reader{open(t, path, dev.export), dev, strings.NewReplacer(ports...)}
}

// codeBlock matches a block's language and content.
var codeBlock = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")

// follow runs the code blocks of a text, by their language:
//
//   - An sh block is pasted at once.
//   - A text block is the whole output of the sh block before it.
//   - A console block is typed command by command, each after the shown output of the previous one.
func (r reader) follow(text string) {
	r.t.Helper()
	var output string
	for _, block := range codeBlock.FindAllStringSubmatch(r.ports.Replace(text), -1) {
		switch language, content := block[1], block[2]; language {
		case "sh":
			output = r.paste(content)
		case "text":
			if !shown(content).MatchString(output) {
				r.t.Errorf("the document shows\n%s\nbut the output is\n%s", content, output)
			}
		case "console":
			r.typeIn(content)
		default:
			r.t.Fatalf("this block is neither run nor checked:\n%s", block[0])
		}
	}
}

// typeIn looks only for the shown lines, because background jobs write to the terminal too.
func (r reader) typeIn(transcript string) {
	r.t.Helper()
	for step := range strings.SplitSeq(strings.TrimPrefix(strings.TrimSpace(transcript), "$ "), "\n$ ") {
		lines := strings.Split(step, "\n")
		before := len(r.screen.String())
		r.paste(lines[0])
		for _, want := range lines[1:] {
			testkit.Eventually(r.t, fmt.Sprintf("%q from %s", want, lines[0]), func() bool {
				return regexp.MustCompile(pattern(want)).MatchString(r.screen.String()[before:])
			})
		}
	}
}

// unstable matches what differs from run to run: a time, and the rest of a line that a document
// leaves out with "…".
var unstable = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:]+Z|…`)

// pattern returns a regular expression for output that a document shows.
func pattern(output string) string {
	return unstable.ReplaceAllLiteralString(regexp.QuoteMeta(output), ".+")
}

// shown matches the whole output of a command.
func shown(output string) *regexp.Regexp { return regexp.MustCompile("^" + pattern(output) + "$") }
