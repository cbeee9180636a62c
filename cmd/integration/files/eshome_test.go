package files_test

import (
	"os"
	"path/filepath"
	"testing"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

// newESHome leaves the test in an empty directory. It returns an environment with ES_HOME, and
// the config directory there.
func newESHome(t *testing.T) (env []string, config string) {
	t.Helper()
	t.Chdir(t.TempDir())
	home := t.TempDir()
	config = filepath.Join(home, "config")
	if err := os.Mkdir(config, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(config, "jeton.yml"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{"ES_HOME=" + home}, config
}

func TestTheToolsFallBackToESHome(t *testing.T) {
	env, config := newESHome(t)
	if o := commandtest.Jeton(t, env, "", "service-tokens", "create", "elastic/fleet-server", "my-token", cheap); o.Code != exit.OK || o.Stderr != "" {
		t.Fatalf("%+v", o)
	}
	commandtest.Jeton(t, env, "", "users", "useradd", "ann", "-p", "anns-password").Expect(t, exit.OK, "", "")
	commandtest.Jeton(t, nil, "", "service-tokens", "list", "--config", config).Expect(t, exit.OK, "elastic/fleet-server/my-token\n", "")
	commandtest.Jeton(t, nil, "", "users", "list", "--config", config).Expect(t, exit.OK, "ann            : -\n", "")

	if !cli.Exists("/etc/jeton") { // under these names, the tools would prefer that directory
		commandtest.CalledAs(t, "bin/elasticsearch-service-tokens", env, "", "list").Expect(t, exit.OK, "elastic/fleet-server/my-token\n", "")
		commandtest.CalledAs(t, "bin/elasticsearch-users", env, "", "list").Expect(t, exit.OK, "ann            : -\n", "")
	}
}

func TestAPasswordIsResetThroughESHome(t *testing.T) {
	env, config := newESHome(t)
	n := newResetNode(t, accepted)
	n.dir = config
	o := commandtest.Jeton(t, env, "", "reset-password", "-u", "elastic", "-b", "-v", "--url", n.URL)
	o.Expect(t, exit.OK, "New value: "+n.set+"\n", "the temporary user is in ["+config+"]")
}

func TestEveryOtherConfigDirectoryWinsOverESHome(t *testing.T) {
	env, inHome := newESHome(t)
	uses := func(dir string, o commandtest.Outcome) {
		t.Helper()
		o.Expect(t, exit.OK, "", "The service tokens are in ["+filepath.Join(dir, "service_tokens")+"]")
	}
	other := t.TempDir()
	uses(other, commandtest.Jeton(t, env, "", "service-tokens", "list", "-v", "--config", other))
	for _, variable := range []string{"JETON_PATH_CONF=", "ES_PATH_CONF="} {
		uses(other, commandtest.Jeton(t, append(env, variable+other), "", "service-tokens", "list", "-v"))
		commandtest.Jeton(t, append(env, variable+"mistyped"), "", "service-tokens", "list").Expect(t, exit.IO, "", "mistyped")
	}

	if err := os.Mkdir("config", 0o700); err != nil {
		t.Fatal(err)
	}
	testkit.WriteFile(t, "config/database.yml", "") // of an unrelated program
	uses(inHome, commandtest.Jeton(t, env, "", "service-tokens", "list", "-v"))
	uses("config", commandtest.Jeton(t, []string{"ES_HOME=" + other}, "", "service-tokens", "list", "-v"))

	testkit.WriteFile(t, "config/service_tokens", "")
	commandtest.Jeton(t, env, "", "service-tokens", "list").Expect(t, exit.OK, "", "--config "+inHome)
	uses("config", commandtest.Jeton(t, env, "", "service-tokens", "list", "-v"))
	uses("config", commandtest.CalledAs(t, "elasticsearch-service-tokens", env, "", "list", "-v"))
}

// ES_HOME may belong to an Elasticsearch on the same machine.
func TestAToolWarnsOfAnESHomeWithoutJetonsSettings(t *testing.T) {
	env, config := newESHome(t)
	if err := os.Remove(filepath.Join(config, "jeton.yml")); err != nil {
		t.Fatal(err)
	}
	commandtest.Jeton(t, env, "", "service-tokens", "list").Expect(t, exit.OK, "", "WARNING: using "+config+" from ES_HOME, which has no jeton.yml")
	commandtest.Jeton(t, env, "", "service-tokens", "list", "--silent").Expect(t, exit.OK, "", "")

	if err := os.Remove(config); err != nil {
		t.Fatal(err)
	}
	commandtest.Jeton(t, env, "", "service-tokens", "list").Expect(t, exit.IO, "", config)
}

func TestTheToolsRefuseADirectoryOneLevelTooHigh(t *testing.T) {
	_, config := newESHome(t)
	at, tooHigh := commandtest.NewTerminal(t), " --config "+filepath.Dir(config)
	at.Exits(exit.IO, "service-tokens create elastic/kibana a "+cheap+tooHigh, "--config "+config)
	at.Exits(exit.IO, "service-tokens list"+tooHigh, "--config "+config)
	at.Exits(exit.Config, "users useradd ann -p anns-password"+tooHigh, "--config "+config)
	at.Exits(exit.Failed, "reset-password -u elastic --url "+newResetNode(t, accepted).URL+tooHigh, "WARNING", "--config "+config)

	// A node without a jeton.yml may read that directory after all, so its tokens can be revoked.
	at.Succeeds("service-tokens create elastic/kibana a " + cheap + " --config " + config)
	if err := os.Rename(filepath.Join(config, "service_tokens"), filepath.Join(filepath.Dir(config), "service_tokens")); err != nil {
		t.Fatal(err)
	}
	at.Succeeds("service-tokens delete elastic/kibana a"+tooHigh, "WARNING", "--config "+config)
}
