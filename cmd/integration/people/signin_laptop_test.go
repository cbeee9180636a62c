package people_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

// laptop runs commands with a configuration directory of its own, and without credentials.
type laptop struct {
	commandtest.Terminal
	config string
}

func newLaptop(t *testing.T, url string) laptop {
	config := t.TempDir()
	return laptop{commandtest.NewTerminal(t, "XDG_CONFIG_HOME="+config, "JETON_URL="+url), config}
}

func (l laptop) with(variables ...string) laptop {
	return laptop{l.With(variables...), l.config}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
