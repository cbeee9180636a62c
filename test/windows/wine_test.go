//go:build linux

package windows

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

const (
	assembler = "x86_64-w64-mingw32-as"
	linker    = "x86_64-w64-mingw32-ld"
)

func TestMain(m *testing.M) {
	testkit.Parallel = 8 // the renewals mostly wait until their tokens are due
	testkit.Main(m)
}

// wine is a new installation of Wine, with jeton.exe and holder.exe.
type wine struct {
	dir string
	env []string
}

// installWine skips the test if a program is missing. When the test ends, no process of Wine remains.
func installWine(t *testing.T) *wine {
	for _, program := range []string{"wine", "wineserver", assembler, linker} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed; on Debian: apt install wine wine64 binutils-mingw-w64-x86-64", program)
		}
	}
	dir := t.TempDir()
	w := &wine{dir, []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir, "LANG=C.UTF-8",
		"WINEPREFIX=" + filepath.Join(dir, "prefix"), "WINEDEBUG=-all",
		"WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=", // Wine would offer to download Mono and Gecko
	}}
	w.build(t)
	t.Cleanup(func() {
		// Both commands affect only the server of this prefix. The first fails if that server has ended.
		_ = w.command("wineserver", "--kill").Run()
		must(t, w.command("wineserver", "--wait").Run())
	})
	for _, args := range [][]string{{"wineboot", "--init"}, {"winecfg", "-v", "win10"}} {
		succeed(t, start(t, w.command("wine", args...)).waitWithin(5*time.Minute))
	}
	w.addProcessPrng(t)
	return w
}

func (w *wine) build(t *testing.T) {
	repository, err := filepath.Abs("../..")
	must(t, err)
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": {
		filepath.Join(repository, "cmd/jeton/wine_windows.go"): filepath.Join(repository, "test/windows/testdata/wine_windows.go"),
	}})
	must(t, err)
	for dir, args := range map[string][]string{
		repository: {"-overlay", testkit.TempFile(t, string(overlay)), "-ldflags=-checklinkname=0", "./cmd/jeton"},
		".":        {"./testdata/holder"},
	} {
		build := exec.Command("go", append([]string{"build", "-buildvcs=false", "-o", w.dir}, args...)...)
		build.Dir, build.Env = dir, append(os.Environ(), "GOOS=windows", "GOARCH=amd64", "CGO_ENABLED=0")
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", build, err, out)
		}
	}
}

// addProcessPrng provides the source of random numbers that Go needs and Wine 8 lacks.
func (w *wine) addProcessPrng(t *testing.T) {
	testkit.WriteFile(t, filepath.Join(w.dir, "shim.def"), "LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n")
	programtest.RunIn(t, w.dir, assembler, os.DevNull, "-o", "empty.o")
	programtest.RunIn(t, w.dir, linker, "--shared", "-e", "0", "-o", "prefix/drive_c/windows/system32/bcryptprimitives.dll", "empty.o", "shim.def")
}

func (w *wine) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = w.dir, slices.Clone(w.env)
	// Wine's server ends after its last program, so even a test that is killed leaves no server behind.
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// linuxPath returns where a file of the drive C: is.
func (w *wine) linuxPath(path string) string {
	return filepath.Join(w.dir, "prefix/drive_c", strings.ReplaceAll(strings.TrimPrefix(path, `C:\`), `\`, "/"))
}

// process is a program that may still run.
type process struct {
	t              *testing.T
	cmd            *exec.Cmd
	stdout, stderr string // files, because Wine's services inherit the output and would keep a pipe open
	ended          chan struct{}
}

func start(t *testing.T, cmd *exec.Cmd) *process {
	t.Helper()
	p := &process{t, cmd, testkit.TempFile(t, ""), testkit.TempFile(t, ""), make(chan struct{})}
	stdout, err := os.Create(p.stdout)
	must(t, err)
	defer stdout.Close()
	stderr, err := os.Create(p.stderr)
	must(t, err)
	defer stderr.Close()
	cmd.Stdout, cmd.Stderr = stdout, stderr
	must(t, cmd.Start())
	go func() {
		_ = cmd.Wait() // wait returns the exit code
		close(p.ended)
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it has usually ended
		<-p.ended
	})
	return p
}

func (p *process) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

func (p *process) output() string {
	return testkit.ReadFile(p.t, p.stdout) + testkit.ReadFile(p.t, p.stderr)
}

// waitForOutput fails the test if the program ends without printing the text.
func (p *process) waitForOutput(text string) {
	p.t.Helper()
	testkit.Eventually(p.t, "the output "+text, func() bool { return p.hasEnded() || strings.Contains(p.output(), text) })
	contains(p.t, p.output(), text)
}

func (p *process) wait() programtest.Outcome {
	p.t.Helper()
	return p.waitWithin(testkit.Patience)
}

func (p *process) waitWithin(limit time.Duration) programtest.Outcome {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(limit):
		p.t.Fatalf("%s still runs after %s:\n%s", p.cmd, limit, p.output())
	}
	return programtest.Outcome{Code: p.cmd.ProcessState.ExitCode(), Stdout: testkit.ReadFile(p.t, p.stdout), Stderr: testkit.ReadFile(p.t, p.stderr)}
}

// pressCtrlC stops the program. Wine turns SIGINT into Ctrl-C.
func (p *process) pressCtrlC() programtest.Outcome {
	p.t.Helper()
	must(p.t, p.cmd.Process.Signal(os.Interrupt))
	return p.wait()
}

// succeed returns the standard output of a command that must have succeeded.
func succeed(t *testing.T, o programtest.Outcome) string {
	t.Helper()
	if o.Code != 0 {
		t.Fatalf("exit code %d:\n%s", o.Code, o.Text())
	}
	return strings.TrimSpace(o.Stdout)
}

// fail returns the message of a command that must have failed.
func fail(t *testing.T, o programtest.Outcome) string {
	t.Helper()
	if o.Code == 0 {
		t.Fatalf("the command succeeded:\n%s", o.Text())
	}
	t.Log(o.Stderr)
	return o.Stderr
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Fatalf("%q is missing in:\n%s", part, text)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
