package scale_test

import (
	"flag"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

var (
	programPath = flag.String("scale.program", "", "the program to measure")
	tokens      = flag.Int("scale.tokens", 50_000, "tokens of the smaller cluster, a multiple of 1000")
	chosen      = flag.String("scale.rows", "", "measure only the rows that match this regular expression")
)

// A row runs in both clusters in rotation, until it has reached both minimums.
const (
	minRounds = 5
	minTime   = 700 * time.Millisecond
)

// BenchmarkScale prints the median costs of each row, and fails if a row misses its aim.
func BenchmarkScale(b *testing.B) {
	if *programPath == "" {
		b.Skip("make scale runs it")
	}
	if *tokens <= 0 || *tokens%1000 != 0 {
		b.Fatal("the number of tokens must be a positive multiple of 1000")
	}
	pattern, err := regexp.Compile(*chosen)
	must(b, err)
	measured := slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return !pattern.MatchString(r.line) })
	if len(measured) == 0 {
		b.Fatalf("no row matches %s; see rows_test.go", pattern)
	}
	provider, s := signintest.NewProvider(b), size{*tokens, *tokens / 100}
	small, large := startSubject(b, provider, s), startSubject(b, provider, s.tenfold())
	fmt.Printf("%-54s%27s%27s%27s  aims\n", fmt.Sprintf("%d and %d tokens", s.tokens, s.tenfold().tokens), "kB, growth", "command ms, growth", "node ms, growth")
	for _, r := range measured {
		small.waitIdle(b)
		large.waitIdle(b)
		var few, many samples
		for began := time.Now(); len(few.kB) < minRounds || time.Since(began) < minTime; {
			small.measure(b, r, &few)
			large.measure(b, r, &many)
		}
		bytes, command, node := growthOf(few.kB, many.kB), growthOf(few.command, many.command), growthOf(few.node, many.node)
		verdict := ""
		if bytes.exceeds(r.aim.bytes) || command.exceeds(r.aim.time) || node.exceeds(r.aim.time) {
			verdict = "  MISSED"
			b.Fail()
		}
		fmt.Printf("%-54s%27s%27s%27s  %g, %g%s\n", r.line, bytes, command, node, r.aim.bytes, r.aim.time, verdict)
	}
}

// samples has an element for each run. Processor times are in milliseconds.
type samples struct{ kB, command, node []float64 }

// growth has the medians of one cost in the two clusters.
type growth struct{ few, many float64 }

func growthOf(few, many []float64) growth { return growth{median(few), median(many)} }

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

func (g growth) exceeds(factor float64) bool { return g.many > factor*g.few }

func (g growth) String() string {
	if g.few == 0 { // a page has no command
		return "-"
	}
	return fmt.Sprintf("%.1f %9.1f %6.2f", g.few, g.many, g.many/g.few)
}

// subject is a world whose node and commands are processes.
type subject struct {
	*world
	pid         int
	commandTime time.Duration // the processor time of all commands so far
}

func startSubject(b *testing.B, provider *signintest.Provider, records size) *subject {
	address := testkit.FreeAddress(b)
	_, httpPort, _ := net.SplitHostPort(address)
	_, transportPort, _ := net.SplitHostPort(testkit.FreeAddress(b))
	node := exec.CommandContext(b.Context(), *programPath, "start", "--bootstrap", "--config", b.TempDir())
	for _, setting := range append(nodeSettings(provider), "path.data="+b.TempDir()+"/data", "http.port="+httpPort, "transport.port="+transportPort) {
		node.Args = append(node.Args, "-E", setting)
	}
	var log testkit.Log
	node.Dir, node.Env, node.Stderr = b.TempDir(), []string{"ELASTIC_PASSWORD=" + nodetest.Password}, &log
	node.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(b, node.Start())
	b.Cleanup(func() { _ = node.Wait() }) // its context has killed it
	testkit.Eventually(b, "the node to be ready", func() error {
		if _, err := bodyOf(http.Get("http://" + address + "/readyz")); err != nil {
			return fmt.Errorf("%w\n%s", err, &log)
		}
		return nil
	})
	s := &subject{pid: node.Process.Pid}
	s.world = newWorld(b, "http://"+address, provider, records, func(environ, args []string) commandtest.Outcome {
		var stdout, stderr strings.Builder
		cmd := exec.Command(*programPath, args...)
		cmd.Env, cmd.Stdout, cmd.Stderr = environ, &stdout, &stderr
		must(b, cmd.Start())
		_ = cmd.Wait() // the outcome has the exit code
		s.commandTime += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		return commandtest.Outcome{Code: cmd.ProcessState.ExitCode(), Stdout: stdout.String(), Stderr: stderr.String()}
	})
	return s
}

// waitIdle waits for the work that filling or an earlier row has left, such as a snapshot or a garbage collection.
func (s *subject) waitIdle(b *testing.B) {
	testkit.Eventually(b, "the node to be idle", func() bool {
		before := s.nodeTime(b)
		time.Sleep(50 * time.Millisecond)
		return s.nodeTime(b)-before < time.Millisecond
	})
}

func (s *subject) measure(b *testing.B, r row, into *samples) {
	command, node := s.commandTime, s.nodeTime(b)
	into.kB = append(into.kB, s.run(b, r)/1000)
	into.node = append(into.node, (s.nodeTime(b)-node).Seconds()*1000)
	into.command = append(into.command, (s.commandTime-command).Seconds()*1000)
}

// nodeTime returns the processor time that the node has used.
func (s *subject) nodeTime(b *testing.B) time.Duration {
	var used unix.Timespec
	must(b, unix.ClockGettime(int32(^s.pid<<3|2), &used)) // as clock_getcpuclockid(3)
	return time.Duration(used.Nano())
}
