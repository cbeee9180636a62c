package console

import (
	"testing"
	"time"
)

// A node parses a page only when somebody opens it.
func TestEveryPageParses(t *testing.T) {
	pages := parsePages(time.Now)
	if len(pages) == 0 {
		t.Fatal("there are no pages")
	}
	for name, parse := range pages {
		if parse().Lookup("layout.html") == nil {
			t.Errorf("%s has no layout", name)
		}
	}
}
