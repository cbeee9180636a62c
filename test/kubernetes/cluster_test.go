package kubernetes

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// patience is how long anything may take. It allows for slow machines; it is not a guarantee.
const patience = 6 * time.Minute

// stateDir has the files of node.sh.
var stateDir = os.Getenv("JETON_KUBERNETES_STATE")

// try runs a command in the repository's root, and returns its output without the last line break.
func try(stdin string, command ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	var stdout, stderr bytes.Buffer
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = "../..", strings.NewReader(stdin), &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s%s", strings.Join(command, " "), err, &stdout, &stderr)
	}
	return strings.TrimSuffix(stdout.String(), "\n"), nil
}

func run(t *testing.T, stdin string, command ...string) string {
	t.Helper()
	out, err := try(stdin, command...)
	must(t, err)
	return out
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// eventually waits until holds returns nil.
func eventually(t *testing.T, what string, holds func() error) {
	t.Helper()
	began := time.Now()
	testkit.EventuallyWithin(t, patience, what, holds)
	t.Logf("%s after %s", what, time.Since(began).Round(time.Second))
}

// prints returns a condition: the command's output contains want.
func prints(want string, command ...string) func() error {
	return func() error {
		out, err := try("", command...)
		if err == nil && !strings.Contains(out, want) {
			err = fmt.Errorf("%q is not in %q", want, out)
		}
		return err
	}
}

// restart starts a program of Kubernetes again, with these arguments added to its usual ones.
func restart(t *testing.T, program string, args ...string) {
	t.Helper()
	pid := func() int {
		text, _ := os.ReadFile(filepath.Join(stateDir, program+".pid"))
		n, _ := strconv.Atoi(strings.TrimSpace(string(text)))
		return n
	}
	before := pid()
	if before == 0 {
		t.Fatalf("%s does not run", program)
	}
	must(t, os.WriteFile(filepath.Join(stateDir, program+".args"), []byte(strings.Join(args, " ")), 0o600))
	process, err := os.FindProcess(before)
	must(t, errors.Join(err, process.Signal(syscall.SIGKILL)))
	eventually(t, program+" runs again", func() error {
		if now := pid(); now == before || now == 0 {
			return errors.New("not yet")
		}
		return prints("ok", "kubectl", "get", "--raw", "/readyz")()
	})
}

// namespace is one story's. It admits only pods of the strictest Pod Security Standard.
type namespace struct {
	t    *testing.T
	name string
}

func newNamespace(t *testing.T, prefix string) *namespace {
	t.Helper()
	if stateDir == "" {
		t.Skip("make kubernetes runs it")
	}
	n := &namespace{t, prefix + "-" + strings.ToLower(rand.Text()[:5])}
	n.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: ` + n.name + `, labels: {pod-security.kubernetes.io/enforce: restricted}}}`)
	t.Cleanup(func() {
		if t.Failed() {
			n.report()
		}
		// This also shows that no pod waits for the others when all are deleted.
		n.kubectl("delete", "namespace", n.name, "--wait=false")
		n.awaitNoPods()
	})
	return n
}

func (n *namespace) awaitNoPods() {
	n.t.Helper()
	eventually(n.t, "the pods of "+n.name+" are gone", prints("[]", n.command("get", "pods", "--output", "jsonpath=[{.items[*].metadata.name}]")...))
}

func (n *namespace) command(args ...string) []string {
	return append([]string{"kubectl", "--namespace", n.name}, args...)
}

func (n *namespace) kubectl(args ...string) string {
	n.t.Helper()
	return run(n.t, "", n.command(args...)...)
}

func (n *namespace) apply(manifests string) {
	n.t.Helper()
	run(n.t, "---\n"+manifests, n.command("apply", "--filename", "-")...)
}

// get returns a field of an object.
func (n *namespace) get(object, field string) string {
	n.t.Helper()
	return n.kubectl("get", object, "--output", "jsonpath={"+field+"}")
}

// report logs what is needed to understand a failure.
func (n *namespace) report() {
	for _, args := range [][]string{
		{"get", "pods,persistentvolumeclaims", "--output", "wide"},
		{"events", "--types", "Warning"},
		{"logs", "--selector", "app.kubernetes.io/name", "--all-containers", "--prefix", "--tail", "30", "--ignore-errors"},
	} {
		out, err := try("", n.command(args...)...)
		n.t.Logf("kubectl %s: %v\n%s", args[0], err, out)
	}
}

// provideVolumes creates local volumes in the default class, as a provisioner would on demand.
// Their directories belong to root, like the root of a new file system.
func (n *namespace) provideVolumes(count int) {
	n.t.Helper()
	n.apply(`{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer,
		metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}}`)
	n.provideVolumesIn("local", filepath.Join(stateDir, "volumes"), count)
}

// provideVolumesIn creates local volumes of a class below a directory.
func (n *namespace) provideVolumesIn(class, dir string, count int) {
	n.t.Helper()
	var manifests []string
	for i := range count {
		name := fmt.Sprint(n.name, "-", i)
		must(n.t, os.MkdirAll(filepath.Join(dir, name), 0o755))
		manifests = append(manifests, fmt.Sprintf(`{apiVersion: v1, kind: PersistentVolume, metadata: {name: %s}, spec: {
			storageClassName: %s, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce, ReadWriteMany], local: {path: %s},
			nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}}}`,
			name, class, filepath.Join(dir, name)))
	}
	n.apply(strings.Join(manifests, "\n---\n"))
}

// volume returns the directory behind a claim.
func (n *namespace) volume(claim string) string {
	n.t.Helper()
	return filepath.Join(stateDir, "volumes", n.get("persistentvolumeclaim/"+claim, ".spec.volumeName"))
}
