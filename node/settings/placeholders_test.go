package settings

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestPlaceholdersAreReplaced(t *testing.T) {
	environ := []string{"ZONE=west\n", "EMPTY=", "TRICKY=${ZONE}#{a:[b]}", "JETON_RACK=7", "JETON_CLUSTER_NAME=prod"}
	for value, want := range map[string]string{
		"${HOSTNAME}":                    "host1",
		"${ZONE}-${HOSTNAME}.x":          "west-host1.x",
		"${ZONE:east}":                   "west",
		"${UNSET:a:b}":                   "a:b",
		"${EMPTY:east}":                  "east",
		"${UNSET:${ALSO_UNSET:${ZONE}}}": "west",
		"${UNSET:}":                      "host1",
		"${TRICKY}":                      "${ZONE}#{a:[b]}",
		"${cluster.name}-1":              "prod-1",
		"$ZONE":                          "$ZONE",
	} {
		if s := mustLoad(t, "node.name: "+value+"\nhttp.port: ${JETON_RACK}\n", nil, environ); s.NodeName != want || s.HTTPPort != 7 {
			t.Errorf("%s is %q, want %q; port %d", value, s.NodeName, want, s.HTTPPort)
		}
	}
	s := mustLoad(t, "node.name: ${HOSTNAME}\ndiscovery.seed_hosts: ${SEEDS}\n", nil, []string{"HOSTNAME=pod-0", "SEEDS=a:1, b:2"})
	if s.NodeName != "pod-0" || !slices.Equal(s.SeedHosts, []string{"a:1", "b:2"}) {
		t.Errorf("%q, %q", s.NodeName, s.SeedHosts)
	}
}

func TestAPlaceholderThatCannotBeReplacedIsAnError(t *testing.T) {
	for value, want := range map[string]string{
		"${UNSET}":               `cannot replace the placeholder "${UNSET}"`,
		"${UNSET":                "no closing '}'",
		"${UNSET:-a}":            "without the '-'",
		"${node.name}":           "refers to itself",
		"${cluster.join_secret}": "is a secret",
	} {
		_, _, err := load(t, "node.name: "+value+"\ncluster.join_secret: "+strings.Repeat("s", MinJoinSecret), nil, nil, fakeMachine())
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "jeton.yml line 1") {
			t.Errorf("%s: %v", value, err)
		}
	}
}

func TestOnlyEffectiveValuesOfTheFileAreReplaced(t *testing.T) {
	s, _, err := load(t, "node.name: ${UNSET}\n", []string{"node.name=${A}"}, []string{"JETON_CLUSTER_NAME=${A}", "A=a"}, fakeMachine())
	if err != nil || s.NodeName != "${A}" || s.ClusterName != "${A}" {
		t.Errorf("%q, %q, %v", s.NodeName, s.ClusterName, err)
	}
}

func TestASecretIsReplacedOnlyAsAWhole(t *testing.T) {
	secret := "k9${A}x${" + strings.Repeat("s", MinJoinSecret)
	if s := mustLoad(t, "cluster.join_secret: ${SECRET}", nil, []string{"SECRET=" + secret}); s.JoinSecret.Reveal() != secret {
		t.Errorf("from a variable: %q", s.JoinSecret.Reveal())
	}
	s, warnings, err := load(t, "cluster.join_secret: "+secret, nil, []string{"A=a"}, fakeMachine())
	if err != nil || s.JoinSecret.Reveal() != secret || len(warnings) != 1 || strings.Contains(warnings[0], "k9") {
		t.Errorf("as written: %q, %q, %v", s.JoinSecret.Reveal(), warnings, err)
	}
}

// Otherwise an upgraded node would start with an empty data directory.
func TestAnExistingDirectoryWithAPlaceholderInItsNameStaysInUse(t *testing.T) {
	data := filepath.Join(t.TempDir(), "${HOSTNAME}")
	if s := mustLoad(t, "path.data: "+data, nil, nil); filepath.Base(s.PathData) != "host1" {
		t.Errorf("without the directory: %s", s.PathData)
	}
	if err := os.Mkdir(data, 0o700); err != nil {
		t.Fatal(err)
	}
	if s, warnings, err := load(t, "path.data: "+data, nil, nil, fakeMachine()); err != nil || s.PathData != data || len(warnings) != 1 {
		t.Errorf("with the directory: %s, %q, %v", s.PathData, warnings, err)
	}
}
