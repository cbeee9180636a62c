package settings

import (
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestEverySourceWarnsThatACapitalMMeansMinutes(t *testing.T) {
	dir := t.TempDir()
	testkit.WriteFile(t, filepath.Join(dir, FileName), "node.name: 3M\nbackup.interval: 1M\nhttp.idle_timeout: 5m\nauth.timeout: 900MS\n")
	_, warnings, err := Read(dir, []string{"request.timeout=2M"}, []string{"JETON_LOGIN_LIFETIME=6M"})
	if err != nil || len(warnings) != 3 {
		t.Fatal(warnings, err)
	}
	testkit.WantIn(t, strings.Join(warnings, "\n"), "backup.interval", "30d", "request.timeout", "JETON_LOGIN_LIFETIME", "means minutes")
}
