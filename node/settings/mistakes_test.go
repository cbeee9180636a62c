package settings

import (
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// wantMistake expects a refusal with the texts. Without texts, a node must start and log no warning.
func wantMistake(t *testing.T, dir string, overrides, environ []string, texts ...string) {
	t.Helper()
	s, warnings, err := loadAt(dir, overrides, environ, fakeMachine())
	if err != nil || len(warnings) > 0 {
		t.Fatalf("%q %q: error %v, warnings %q", overrides, environ, err, warnings)
	}
	if err := s.CheckMistakes(); (err == nil) != (len(texts) == 0) {
		t.Errorf("%q %q: got %v, want %q", overrides, environ, err, texts)
	} else if err != nil {
		testkit.WantIn(t, err.Error(), texts...)
	}
}

func TestAVariableThatWasMeantAsASettingIsRefused(t *testing.T) {
	for variable, want := range map[string]string{
		"JETON_XPACK_SECURITY_AUDIT_ENABLE=true":      "did you mean JETON_XPACK_SECURITY_AUDIT_ENABLED?",
		"JETON_AUDIT_ENABLED=true":                    "did you mean JETON_XPACK_SECURITY_AUDIT_ENABLED?",
		"xpack.security.audit.enabled=true":           "did you mean JETON_XPACK_SECURITY_AUDIT_ENABLED?",
		"ES_SETTING_CLUSTER_INITIAL__MASTER__NODES=a": "did you mean JETON_CLUSTER_INITIAL_MASTER_NODES?",
		"JETON_NODENAME=n":                            "did you mean JETON_NODE_NAME?",
		"jeton_http_prot=1":                           "did you mean JETON_HTTP_PORT?",
		"JETON_PATH_CONFIG=/etc/jeton":                "did you mean JETON_PATH_CONF?",
		"JETON_AUTH_CONSISTENCY=quorum":               "jeton settings set auth.consistency=VALUE",
		"JETON_BACKUP_SCHEDULE=6h":                    "look up the name",
		"JETON_XPACK_SECURITY_AUDIT=true":             "look up the name",
	} {
		name, _, _ := strings.Cut(variable, "=")
		wantMistake(t, t.TempDir(), nil, []string{variable}, name, want)
	}
}

func TestVariablesOfCommandsScriptsAndOtherProgramsAreHarmless(t *testing.T) {
	dir := t.TempDir()
	testkit.WriteFile(t, filepath.Join(dir, FileName), "cluster.name: ${JETON_CLUSTERNAME}\nnode.name: n1\n")
	wantMistake(t, dir, nil, strings.Fields(`
		JETON_URL=u JETON_USER=u JETON_PASSWORD=p JETON_TOKEN=t JETON_CACERT=c JETON_PATH_CONF=c JETON_JWT=j JETON_JWT_FILE=f
		JETON_LOGIN_DIR=d JETON_ALLOW_PLAIN_HTTP=true
		JETON_IMAGE=i JETON_VERSION=1 JETON_ACCOUNT=a JETON_KEY=k JETON_CLIENT_ID=c JETON_CLUSTER_URL=u JETON_NODE_IP=i JETON_PORT=1
		JETON_FAILPOINTS=f JETON_SNAPSHOT_ENTRIES=1 JETON_KUBERNETES_STATE=s
		JETON_BACKUP_DIR= JETON_CLUSTERNAME=shop node.name=n1
		PATH=/bin java.home=/x http.proxyHost=p discovery.type=single-node xpack.security.enabled=true ES_PATH_CONF=/etc/elasticsearch`))
}

func TestTheVariablesOfAnyKubernetesServiceAreHarmless(t *testing.T) {
	for _, service := range []string{"JETON", "JETON_0", "JETON_NODES", "JETON_HTTP", "JETON_HTTPS", "JETON_TRANSPORT", "JETON_HTTP_PUBLISH", "JETON_BACKUP", "JETON_XPACK"} {
		wantMistake(t, t.TempDir(), nil, strings.Fields(strings.ReplaceAll(`
			@_SERVICE_HOST=10.0.0.1 @_SERVICE_PORT=9200 @_SERVICE_PORT_HTTPS=9200 @_PORT=tcp://10.0.0.1:9200
			@_PORT_9200_TCP=tcp://10.0.0.1:9200 @_PORT_9200_TCP_PROTO=tcp @_PORT_9200_TCP_PORT=9200 @_PORT_53_UDP_ADDR=10.0.0.1`, "@", service)))
	}
}

func TestTheSettingsOfAFeatureThatWouldNotRunAreRefused(t *testing.T) {
	const certificate = "xpack.security.http.ssl.certificate=c xpack.security.http.ssl.key=k"
	for flags, want := range map[string][]string{
		"backup.path=/b backup.keep=3":             {"[backup.keep] in -E, [backup.path] in -E", "set [backup.interval]"},
		"path.logs=/l":                             {"[path.logs] in -E", "set [xpack.security.audit.enabled]"},
		"xpack.security.audit.logfile.max_files=3": {"max_files] in -E", "set [xpack.security.audit.enabled]"},
		"kubernetes.ca_config_map=ca":              {"set [kubernetes.stateful_set]"},
		certificate:                                {"set [xpack.security.http.ssl.enabled]"},

		"backup.path=/b backup.interval=1h path.logs=/l xpack.security.audit.enabled=true": nil,
		certificate + " network.host=0.0.0.0":                                              nil,

		// Leftovers
		"path.logs=/l xpack.security.audit.enabled=false":      nil,
		certificate + " xpack.security.http.ssl.enabled=false": nil,
		"xpack.security.authc.token.timeout=5m":                nil,
		"http.certificate_names=jeton.svc":                     nil,
		"network.host=::1 http.host=::1 transport.host=::1":    nil,
	} {
		wantMistake(t, t.TempDir(), strings.Fields(flags), nil, want...)
	}
}

func TestAMisnamedFileIsRefused(t *testing.T) {
	for files, want := range map[string][]string{
		"jeton.yml jeton.yaml": {"jeton.yaml is not read: rename it to jeton.yml"},
		"jeton.yml.txt":        {"jeton.yml.txt is not read"},
		"roles.yaml":           {"roles.yaml is not read: rename it to roles.yml"},
		"elasticsearch.yml":    {"elasticsearch.yml is not read"},
		"jeton.yml roles.yml elasticsearch.yml role_mapping.yml jeton.yml.rpmnew": nil,
	} {
		dir := t.TempDir()
		for name := range strings.FieldsSeq(files) {
			testkit.WriteFile(t, filepath.Join(dir, name), "")
		}
		wantMistake(t, dir, nil, nil, want...)
	}
}
