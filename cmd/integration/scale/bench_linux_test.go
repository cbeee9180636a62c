package scale_test

import (
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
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

// A row runs in both clusters in rotation. A costly row stops early, once the larger cluster has used rowTime of
// the processor.
const (
	minRounds, maxRounds = 3, 15
	rowTime              = 3 * time.Second
)

// nodeNoise is how many milliseconds two nodes may differ by chance. Many rows cost less than that.
const nodeNoise = 1

// BenchmarkScale prints the costs of each row, and fails if a row misses its aim.
func BenchmarkScale(b *testing.B) {
	if *programPath == "" {
		b.Skip("make scale runs it")
	}
	if *tokens <= 0 || *tokens%1000 != 0 {
		b.Fatal("the number of tokens must be a positive multiple of 1000")
	}
	pattern, err := regexp.Compile(*chosen)
	must(b, err)
	measured := slices.DeleteFunc(slices.Concat(rows, requestPerRecord, bulkRows), func(r row) bool { return !pattern.MatchString(r.line) })
	if len(measured) == 0 {
		b.Fatalf("no row matches %s; see rows_test.go", pattern)
	}
	provider, s := signintest.NewProvider(b), size{*tokens, *tokens / 100}
	small, large := startSubject(b, provider, s), startSubject(b, provider, s.tenfold())
	small.waitIdle(b)
	large.waitIdle(b)
	fmt.Printf("%-54s%27s%27s%27s  aims\n", fmt.Sprintf("%d and %d tokens", s.tokens, s.tenfold().tokens), "kB, growth", "command ms, growth", "node ms, growth")
	for _, r := range measured {
		var few, many samples
		began := large.totalTime(b)
		for round := 0; round < minRounds || round < maxRounds && large.totalTime(b)-began < rowTime; round++ {
			small.measure(b, r, &few)
			large.measure(b, r, &many)
		}
		bytes, command, node := growthOf(few.kB, many.kB), growthOf(few.command, many.command), growthOf(few.node, many.node)
		if r.aim == bulk { // the cheapest run could be one without a collection
			node = growth{mean(few.node), mean(many.node)}
		}
		verdict := ""
		if bytes.exceeds(r.aim.bytes) || command.exceeds(r.aim.time) || node.exceeds(r.aim.time) && node.many-node.few > nodeNoise {
			verdict = "  MISSED"
			b.Fail()
		} else if node.exceeds(r.aim.time) {
			verdict = "  missed by less than the noise"
		}
		fmt.Printf("%-54s%27s%27s%27s  %g, %g%s\n", r.line, bytes, command, node, r.aim.bytes, r.aim.time, verdict)
	}
}

// samples has an element for each run. Processor times are in milliseconds.
type samples struct{ kB, command, node []float64 }

// growth has one cost in the two clusters.
type growth struct{ few, many float64 }

// growthOf takes the cheapest runs, because a node's background work and a busy machine only add to a cost.
func growthOf(few, many []float64) growth { return growth{slices.Min(few), slices.Min(many)} }

func mean(costs []float64) (sum float64) {
	for _, cost := range costs {
		sum += cost
	}
	return sum / float64(len(costs))
}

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
	records     size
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
	node.Dir, node.Env, node.Stderr = b.TempDir(), []string{"ELASTIC_PASSWORD=" + nodetest.Password, "GOGC=" + nodeGOGC()}, &log
	node.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(b, node.Start())
	b.Cleanup(func() { _ = node.Wait() }) // its context has killed it
	testkit.Eventually(b, "the node to be ready", func() error {
		if _, err := bodyOf(http.Get("http://" + address + "/readyz")); err != nil {
			return fmt.Errorf("%w\n%s", err, &log)
		}
		return nil
	})
	s := &subject{records: records, pid: node.Process.Pid}
	s.world = newWorld(b, "http://"+address, provider, records, func(environ, args []string) commandtest.Outcome {
		var stdout, stderr strings.Builder
		cmd := exec.Command(*programPath, args...)
		cmd.Env, cmd.Stdout, cmd.Stderr = environ, &stdout, &stderr
		must(b, cmd.Start())
		_ = cmd.Wait() // the outcome has the exit code
		s.commandTime += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		return commandtest.Outcome{Code: cmd.ProcessState.ExitCode(), Stdout: stdout.String(), Stderr: stderr.String()}
	})
	s.writeNamesFile(b)
	return s
}

// nodeGOGC returns the percentage that nodes ship with, unless the environment has GOGC. Setting it removes their
// ballast, which would spare only the smaller node most collections.
func nodeGOGC() string {
	if chosen, isSet := os.LookupEnv("GOGC"); isSet {
		return chosen
	}
	return "33"
}

// waitIdle waits for the work that filling has left, such as a snapshot.
func (s *subject) waitIdle(b *testing.B) {
	testkit.Eventually(b, "the node to be idle", func() bool {
		before := s.nodeTime(b)
		time.Sleep(time.Second)
		return s.nodeTime(b)-before < 20*time.Millisecond
	})
}

func (s *subject) measure(b *testing.B, r row, into *samples) {
	s.prepare(b, r)
	command, node := s.commandTime, s.nodeTime(b)
	into.kB = append(into.kB, s.run(b, r)/1000)
	into.node = append(into.node, (s.nodeTime(b)-node).Seconds()*1000)
	into.command = append(into.command, (s.commandTime-command).Seconds()*1000)
}

func (s *subject) totalTime(b *testing.B) time.Duration { return s.commandTime + s.nodeTime(b) }

// nodeTime returns the processor time that the node has used.
func (s *subject) nodeTime(b *testing.B) time.Duration {
	var used unix.Timespec
	must(b, unix.ClockGettime(int32(^s.pid<<3|2), &used)) // as clock_getcpuclockid(3)
	return time.Duration(used.Nano())
}
