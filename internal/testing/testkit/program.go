package testkit

import (
	"errors"
	"os"
	"strconv"
	"syscall"
	"time"
)

// startedBy holds the process id of the tests that have started their own binary as the program.
const startedBy = "TEST_RUN_AS_JETON"

// AsProgram is the entry of the environment with which the test binary is the program, so that no
// test has to build it. TestMain must ask IsProgram.
func AsProgram() string { return startedBy + "=" + strconv.Itoa(os.Getpid()) }

// IsProgram reports whether this process was started with AsProgram. If so, it exits when the tests
// are gone, because tests that panic, time out or are killed clean nothing up.
func IsProgram() bool {
	pid, err := strconv.Atoi(os.Getenv(startedBy))
	if err != nil {
		return false
	}
	if tests, err := os.FindProcess(pid); err == nil {
		go func() {
			for range time.Tick(time.Second) {
				if errors.Is(tests.Signal(syscall.Signal(0)), os.ErrProcessDone) {
					os.Exit(1)
				}
			}
		}()
	}
	return true
}
