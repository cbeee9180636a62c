package settings

import (
	"fmt"
	"path/filepath"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestEverySourceRefusesACapitalM(t *testing.T) {
	dir := t.TempDir()
	testkit.WriteFile(t, filepath.Join(dir, FileName), "node.name: 3M\nhttp.idle_timeout: 5m\nauth.timeout: 900MS\n")
	if _, warnings, err := Read(dir, nil, nil); err != nil || warnings != nil {
		t.Fatal(warnings, err)
	}
	const advice = "m for minutes"
	_, _, err := Read(dir, []string{"request.timeout=2M"}, nil)
	testkit.WantIn(t, fmt.Sprint(err), "request.timeout", advice)
	_, _, err = Read(dir, nil, []string{"JETON_LOGIN_LIFETIME=6M"})
	testkit.WantIn(t, fmt.Sprint(err), "JETON_LOGIN_LIFETIME", advice)
	testkit.WriteFile(t, filepath.Join(dir, FileName), "backup.interval: 1M\n")
	_, _, err = Read(dir, nil, nil)
	testkit.WantIn(t, fmt.Sprint(err), "backup.interval", advice)
}
