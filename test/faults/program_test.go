//go:build linux

package faults

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"jeton/internal/testing/programtest"
)

// The flags of this package.
var (
	seedFlag    = flag.Int64("faults.seed", 0, "the random mixture's first `seed`; 0 is one of the moment's")
	runsFlag    = flag.Int("faults.runs", 0, "how many `runs` of the random mixture, each with the next seed")
	timeFlag    = flag.Duration("faults.time", defaultTime, "how long each run breaks things")
	programFlag = flag.String("faults.program", "", "test this `program` instead of building one; some tests need one with the tag failpoints")
	againFlag   = flag.String("faults.history", "", "check the history in this `file` again: history.jsonl of a failed run")
	keepFlag    = flag.Bool("faults.keep", false, "keep logs and history of what went well too")
)

// built are the programs that were built for this test run.
type built struct {
	dir     string
	plain   func() (string, error)
	failing func() (string, error) // with failpoints
}

var programs built

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "4") // the stories mostly wait; -parallel overrides it
	flag.Parse()
	dir, err := os.MkdirTemp("", "jeton-program-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	programs = built{
		dir:     dir,
		plain:   sync.OnceValues(func() (string, error) { return build(filepath.Join(dir, "plain"), "") }),
		failing: sync.OnceValues(func() (string, error) { return build(filepath.Join(dir, "failpoints"), "failpoints") }),
	}
	code := m.Run()
	_ = os.RemoveAll(dir)
	os.Exit(code)
}

func build(into, tags string) (string, error) {
	if *programFlag != "" {
		return filepath.Abs(*programFlag)
	}
	return programtest.Build(into, "-tags="+tags)
}
