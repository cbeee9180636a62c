package kubernetes

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

const (
	passwordFile   = "/run/secrets/jeton/elastic_password"
	passphraseFile = "/run/secrets/jeton/backup_passphrase"
	// testValues leave room for five pods on a small machine.
	testValues = "image.repository=jeton-test,image.tag=current,resources.requests.cpu=50m"
)

// release is an installation named jeton, in a namespace that has no other.
type release struct{ *namespace }

func newRelease(t *testing.T) release {
	t.Helper()
	r := release{newNamespace(t, "auth")}
	r.provideVolumes(8)
	return r
}

// install is the command of the documents.
func (r release) install(args ...string) {
	r.t.Helper()
	r.helm(append([]string{"install", "jeton", "packaging/helm/jeton", "--set", testValues}, args...)...)
	r.awaitNodes(3)
}

// upgrade returns before the pods are replaced.
func (r release) upgrade(args ...string) {
	r.t.Helper()
	r.helm(append([]string{"upgrade", "jeton", "packaging/helm/jeton", "--reset-then-reuse-values"}, args...)...)
}

func (r release) helm(args ...string) {
	r.t.Helper()
	run(r.t, "", append([]string{"helm", "--namespace", r.name}, args...)...)
}

// follow runs the commands of a section of the manual in a directory.
func (r release) follow(heading, dir string) {
	r.t.Helper()
	script := `chart=$PWD/packaging/helm/jeton namespace=$0
		cd "$1"
		kubectl() { command kubectl --namespace "$namespace" "$@"; }
		helm() { command helm --namespace "$namespace" "$@"; }
`
	for _, rest := range strings.Split(testkit.ReadSection(r.t, "../../docs/operate/kubernetes.md", heading), "```sh\n")[1:] {
		block, _, _ := strings.Cut(rest, "```")
		script += packagedChart.ReplaceAllLiteralString(block, `"$chart"`)
	}
	run(r.t, "", "sh", "-ec", script, r.name, dir)
}

var packagedChart = regexp.MustCompile(`jeton-[0-9.]+\.tgz`)

// host is the Service's name in other namespaces.
func (r release) host() string { return "jeton." + r.name + ".svc" }

// inPod returns the command that runs jeton in a pod, as elastic.
func (r release) inPod(pod string, args ...string) []string {
	return r.command(slices.Concat([]string{"exec", "--stdin", pod, "--", "jeton"}, args, []string{"--password-file", passwordFile})...)
}

func (r release) jeton(args ...string) string {
	r.t.Helper()
	return run(r.t, "", r.inPod("jeton-1", args...)...)
}

func (r release) secret(key string) string {
	r.t.Helper()
	value, err := base64.StdEncoding.DecodeString(r.get("secret/jeton", ".data."+key))
	must(r.t, err)
	return string(value)
}

// ca is the cluster's CA certificate, as other pods get it.
func (r release) ca() string {
	r.t.Helper()
	command := r.command("get", "configmap/jeton-ca", "--output", `jsonpath={.data.ca\.crt}`)
	eventually(r.t, "the CA is published", prints("BEGIN CERTIFICATE", command...))
	return run(r.t, "", command...)
}

// awaitNodes waits until that many pods are up to date and available, and are the cluster's only
// members, and vote.
func (r release) awaitNodes(count int) {
	r.t.Helper()
	r.kubectl("rollout", "status", "statefulset/jeton")
	var want []string
	for i := range count {
		want = append(want, fmt.Sprintf("jeton-%d voter ok", i))
	}
	eventually(r.t, fmt.Sprint("the cluster has ", count, " healthy voters"), func() error {
		out, err := try("", r.inPod("jeton-1", "node", "list", "--output", "json")...)
		if err != nil {
			return err
		}
		var list struct {
			Nodes []struct{ Name, Role, State string }
		}
		err = json.Unmarshal([]byte(out), &list)
		var got []string
		for _, n := range list.Nodes {
			got = append(got, n.Name+" "+n.Role+" "+strings.Replace(n.State, "leader", "ok", 1))
		}
		if err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("its members are %q", got)
		}
		return err
	})
	r.kubectl("wait", "--for", fmt.Sprint("jsonpath={.status.availableReplicas}=", count), "statefulset/jeton", "--timeout", patience.String())
}

// pods returns a field of each node's pod.
func (r release) pods(field string) []string {
	r.t.Helper()
	return strings.Fields(r.kubectl("get", "pods", "--selector", "app.kubernetes.io/name=jeton", "--output", "jsonpath={.items[*]"+field+"}"))
}

// save returns the name of a new file with this content.
func save(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(name, []byte(content), 0o600))
	return name
}
