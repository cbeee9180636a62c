package kubernetes

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestThePackagedChartShipsTheAuditLogThroughASidecar(t *testing.T) {
	r := newRelease(t)
	// The volumes are empty, so the kubelet creates the sidecar's directory before the node starts.
	r.helm("install", "jeton", packageChart(t), "--values", auditValues(t),
		"--set", `resources.requests.cpu=50m,settings.xpack\.security\.audit\.logfile\.max_size=4kb`)
	r.awaitNodes(3)
	logs := r.command("logs", "jeton-1", "--container", "audit")
	sidecarFiles := func() string {
		return r.kubectl("exec", "jeton-1", "--container", "audit", "--", "find", "/audit", "/var", "-type", "f")
	}

	for i := 0; !strings.Contains(sidecarFiles(), "jeton_changes_audit-"); i++ {
		if i == 50 {
			t.Fatal("the changes file does not roll over")
		}
		name := fmt.Sprint("shipped-", i)
		r.jeton("token", "create", "elastic/fleet-server/"+name)
		eventually(t, "the sidecar has shipped the creation of "+name, prints(`"name":"`+name+`"`, logs...))
	}

	script := r.get("pod/jeton-1", ".spec.initContainers[0].command")
	for file := range strings.FieldsSeq(sidecarFiles()) {
		if !strings.HasPrefix(file, "/audit/jeton_") {
			t.Errorf("the sidecar sees %s", file)
		}
		if strings.HasSuffix(file, "_audit.json") && !strings.Contains(script, path.Base(file)) {
			t.Errorf("the sidecar does not follow %s", file)
		}
	}

	// The files outlive the pod, and the new pod's sidecar continues.
	r.kubectl("delete", "pod", "jeton-1")
	r.awaitNodes(3)
	r.jeton("token", "create", "elastic/fleet-server/after-restart")
	eventually(t, "the new sidecar ships events", prints(`"name":"after-restart"`, logs...))
	must(t, prints("shipped-0", r.inPod("jeton-1", "audit", "--only", "changes", "--since", "1h")...)())
}

// packageChart returns an archive of the chart, which is stamped and packed as in packaging/scripts/release.sh.
// images.sh makes the image that the archive names.
func packageChart(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	run(t, "", "sh", "-ec", `cp -R packaging docker-compose.yml "$0"
		sh packaging/scripts/stamp.sh "$0" jeton-test 0.0.0-packaged 01234567
		sh packaging/scripts/pack.sh now 0 --create --gzip -f "$0/jeton.tgz" -C "$0/packaging/helm" jeton`, dir)
	return filepath.Join(dir, "jeton.tgz")
}

// auditValues returns the name of a file with the manual's values for the sidecar.
func auditValues(t *testing.T) string {
	t.Helper()
	values := testkit.ReadCodeBlock(t, "../../docs/operate/kubernetes.md", "Ship the audit log", "yaml")
	return save(t, strings.ReplaceAll(values, "registry.example/busybox:1.35", "jeton-test:busybox"))
}
