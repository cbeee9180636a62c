package main

import (
	"regexp"
	"testing"

	"jeton/internal/text/lazyregexp"
)

// The program would otherwise panic at the first use of such a pattern.
func TestEveryLazyPatternCompiles(t *testing.T) {
	if len(lazyregexp.Patterns()) == 0 {
		t.Error("the program has no lazy patterns")
	}
	for _, pattern := range lazyregexp.Patterns() {
		if _, err := regexp.Compile(pattern); err != nil {
			t.Error(err)
		}
	}
}
