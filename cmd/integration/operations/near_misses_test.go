package operations_test

import (
	"os"
	"path/filepath"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestANearMissStopsANodeButNotTheToolsThatRevoke(t *testing.T) {
	t.Parallel()
	config := t.TempDir()
	data := filepath.Join(config, "data")
	testkit.WriteFile(t, filepath.Join(config, "jeton.yml"), "path.data: "+data+"\nhttp.port: 0\ntransport.port: 0\nbackup.path: /backups\nrequest.timeout: 1M\n")
	env := []string{"JETON_PATH_CONF=" + config, "JETON_XPACK_SECURITY_AUDIT_ENABLE=true"}

	o := commandtest.Jeton(t, env, "", "init")
	o.Expect(t, exit.Failed, "", "did you mean JETON_XPACK_SECURITY_AUDIT_ENABLED?")
	testkit.WantIn(t, o.Stderr, "set [backup.interval]", "m for minutes")
	if _, err := os.Stat(data); err == nil {
		t.Error("the refused node has created its data directory")
	}

	o = commandtest.Jeton(t, env, "", "service-tokens", "create", "elastic/kibana", "leaked")
	o.Expect(t, exit.OK, o.Stdout, "")
	commandtest.Jeton(t, env, "", "service-tokens", "delete", "elastic/kibana", "leaked").Expect(t, exit.OK, "", "")
}
