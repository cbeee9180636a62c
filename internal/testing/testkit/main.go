package testkit

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
)

// Parallel is how many stories Main runs at a time, unless -parallel is given. Stories mostly wait. With
// many more, a busy machine's nodes miss their heartbeats, and the elections make it busier still.
var Parallel = 4

// Main runs the tests of a package that starts nodes. At the limit of -timeout, Go would print
// thousands of their goroutines. So Main gives up just before, and prints only the stuck tests.
func Main(m *testing.M) {
	_ = flag.Set("test.parallel", strconv.Itoa(Parallel))
	flag.Parse()
	Tune()
	limit := flag.Lookup("test.timeout").Value.(flag.Getter).Get().(time.Duration)
	// Go's limit does not apply to benchmarks.
	if limit > 0 && !benchmarking() {
		time.AfterFunc(limit-min(limit/10, 5*time.Second), func() { giveUp(limit) })
	}
	m.Run()
	if err := shortenInputLog(); err != nil {
		panic(err) // a truncated log must not reach the cache
	}
}

func giveUp(limit time.Duration) {
	all := goroutines()
	fmt.Printf("--- FAIL: the tests have not ended within -timeout %s. These are still running:\n\n", limit)
	for stack := range strings.SplitSeq(all, "\n\n") {
		if strings.Contains(stack, "\ntesting.tRunner(") && !waitsForItsTurn(stack) {
			fmt.Print(stack, "\n\n")
		}
	}
	fmt.Println("All goroutines:", keep("goroutines", all))
	os.Exit(1)
}

// waitsForItsTurn reports whether a goroutine is blocked in package testing itself.
func waitsForItsTurn(stack string) bool {
	_, calls, _ := strings.Cut(stack, "\n")
	return strings.HasPrefix(calls, "testing.")
}

// keep writes a text that is too long to print into a file that outlives the test, and returns
// its path or why there is none.
func keep(kind, text string) string {
	file, err := os.CreateTemp(lastingDir, "jeton-"+kind+"-*.txt")
	if err != nil {
		return err.Error()
	}
	defer file.Close()
	if _, err := file.WriteString(text); err != nil {
		return err.Error()
	}
	return file.Name()
}
