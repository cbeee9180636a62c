package main

import (
	"os"
	"path/filepath"
	"testing"

	"jeton/cmd/internal/cli"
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
	if o := jeton(t, env, "", "service-tokens", "create", "elastic/fleet-server", "my-token", cheap); o.code != exitOK || o.stderr != "" {
		t.Fatalf("%+v", o)
	}
	jeton(t, env, "", "users", "useradd", "ann", "-p", "anns-password").expect(t, exitOK, "", "")
	jeton(t, nil, "", "service-tokens", "list", "--config", config).expect(t, exitOK, "elastic/fleet-server/my-token\n", "")
	jeton(t, nil, "", "users", "list", "--config", config).expect(t, exitOK, "ann            : -\n", "")

	if !cli.Exists("/etc/jeton") { // under these names, the tools would prefer that directory
		called(t, "bin/elasticsearch-service-tokens", env, "", "list").expect(t, exitOK, "elastic/fleet-server/my-token\n", "")
		called(t, "bin/elasticsearch-users", env, "", "list").expect(t, exitOK, "ann            : -\n", "")
	}
}

func TestAPasswordIsResetThroughESHome(t *testing.T) {
	env, config := newESHome(t)
	n := newResetNode(t, accepted)
	n.dir = config
	o := jeton(t, env, "", "reset-password", "-u", "elastic", "-b", "-v", "--url", n.URL)
	o.expect(t, exitOK, "New value: "+n.set+"\n", "the temporary user is in ["+config+"]")
}

func TestEveryOtherConfigDirectoryWinsOverESHome(t *testing.T) {
	env, _ := newESHome(t)
	uses := func(dir string, o outcome) {
		t.Helper()
		o.expect(t, exitOK, "", "The service tokens are in ["+filepath.Join(dir, "service_tokens")+"]")
	}
	other := t.TempDir()
	uses(other, jeton(t, env, "", "service-tokens", "list", "-v", "--config", other))
	for _, variable := range []string{"JETON_PATH_CONF=", "ES_PATH_CONF="} {
		uses(other, jeton(t, append(env, variable+other), "", "service-tokens", "list", "-v"))
		jeton(t, append(env, variable+"mistyped"), "", "service-tokens", "list").expect(t, exitIO, "", "mistyped")
	}

	if err := os.Mkdir("config", 0o700); err != nil {
		t.Fatal(err)
	}
	uses("config", jeton(t, env, "", "service-tokens", "list", "-v"))
	uses("config", called(t, "elasticsearch-service-tokens", env, "", "list", "-v"))
}

// ES_HOME may belong to an Elasticsearch on the same machine.
func TestAToolWarnsOfAnESHomeWithoutJetonsSettings(t *testing.T) {
	env, config := newESHome(t)
	if err := os.Remove(filepath.Join(config, "jeton.yml")); err != nil {
		t.Fatal(err)
	}
	jeton(t, env, "", "service-tokens", "list").expect(t, exitOK, "", "WARNING: using "+config+" from ES_HOME, which has no jeton.yml")
	jeton(t, env, "", "service-tokens", "list", "--silent").expect(t, exitOK, "", "")

	if err := os.Remove(config); err != nil {
		t.Fatal(err)
	}
	jeton(t, env, "", "service-tokens", "list").expect(t, exitIO, "", config)
}
