// Stories of what all commands share: help, flags, credentials, output formats, exit codes and error messages.
package cli_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
