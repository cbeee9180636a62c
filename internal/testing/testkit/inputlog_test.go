package testkit

import "testing"

// If an input were lost, `go test` would repeat a cached pass after that file has changed.
func TestTheInputLogKeepsEachFileOfEachDirectory(t *testing.T) {
	const (
		log  = "# test log\nopen a\nstat a\nopen a\nchdir /x\nopen a\nchdir /y\nchdir /x\nopen b\nopen b\n"
		want = "# test log\nopen a\nstat a\nchdir /x\nopen a\nchdir /y\nchdir /x\nopen b\n"
	)
	if got := string(distinctInputs([]byte(log))); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
