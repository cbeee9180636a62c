// Package scale_test compares what commands and console pages cost in two clusters, of which one has ten times
// the records of the other.
package scale_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
