package testkit

import (
	"strings"
	"testing"
	"testing/synctest"
)

func TestALeakIsFoundOnlyInItsOwnStory(t *testing.T) {
	if RealTime {
		t.Skip("the race detector is on, or time is real")
	}
	Virtual(t, func(t *testing.T) {
		release := make(chan struct{})
		defer close(release)
		go waitForRelease(release)
		synctest.Wait()
		if found := strings.Join(leaks(currentBubble()), "\n"); !strings.Contains(found, "waitForRelease") {
			t.Errorf("the waiting goroutine is not among\n%s", found)
		}
		if found := leaks(currentBubble() + "0"); found != nil {
			t.Errorf("a story that does not exist has the goroutines %q", found)
		}
	})
}

func waitForRelease(release chan struct{}) { <-release }
