package settings

import (
	"path/filepath"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestEverySourceRefusesACapitalM(t *testing.T) {
	dir := t.TempDir()
	testkit.WriteFile(t, filepath.Join(dir, FileName), "node.name: 3M\nhttp.idle_timeout: 5m\nauth.timeout: 900MS\n")
	wantMistake(t, dir, nil, nil)
	const advice = "m for minutes"
	wantMistake(t, dir, []string{"request.timeout=2M"}, nil, "request.timeout", advice)
	wantMistake(t, dir, nil, []string{"JETON_LOGIN_LIFETIME=6M"}, "JETON_LOGIN_LIFETIME", advice)
	testkit.WriteFile(t, filepath.Join(dir, FileName), "backup.interval: 1M\n")
	wantMistake(t, dir, nil, nil, "backup.interval", advice)
}
