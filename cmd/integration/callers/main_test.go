// Stories of the programs that call services: enrollment, renewable and audience-restricted tokens, and `jeton proxy`.
package callers_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
