package testkit

import (
	"fmt"
	"regexp"
	"runtime/debug"
	"runtime/pprof"
	"strings"
	"testing"
)

// unansweredFuture is where a goroutine stays if Raft shuts down without answering its future.
// hashicorp/raft has no way to release it, and a real process ends soon afterwards.
const unansweredFuture = "raft.(*deferError).Error("

var bubbleName = regexp.MustCompile(`synctest bubble \d+\b`)

// currentBubble returns the text that marks the stacks of the goroutines in the caller's virtual time.
func currentBubble() string { return bubbleName.FindString(string(debug.Stack())) }

// reportLeaks takes the panic by which synctest says that goroutines have outlived a story. It fails
// only that test, and not its whole package.
func reportLeaks(t *testing.T, bubble *string) {
	cause := recover()
	if cause == nil {
		return
	}
	if !strings.Contains(fmt.Sprint(cause), "main bubble goroutine has exited") {
		panic(cause)
	}
	for _, stack := range leaks(*bubble) {
		t.Errorf("a goroutine has outlived the story:\n%s", stack)
	}
}

// leaks returns the stacks of a bubble's goroutines that should have ended.
func leaks(bubble string) (stacks []string) {
	for stack := range strings.SplitSeq(goroutines(), "\n\n") {
		if bubbleName.FindString(stack) == bubble && !strings.Contains(stack, unansweredFuture) {
			stacks = append(stacks, stack)
		}
	}
	return stacks
}

// goroutines returns the stacks of all goroutines.
func goroutines() string {
	var all strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&all, 2)
	return all.String()
}
