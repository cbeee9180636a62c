package manifests

import (
	"maps"
	"os"
	"reflect"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
)

const extras = `
extraContainers: [{name: agent, image: agent, args: ["{{ message }}"]}]
extraInitContainers: [{name: prepare, image: prepare}]
extraVolumes: [{name: shared, emptyDir: {}}]
extraVolumeMounts: [{name: shared, mountPath: /shared}]
extraEnv: [{name: GOMAXPROCS, value: "2"}]
`

// kubectl chooses the first container, and a variable can refer only to earlier variables.
func TestExtrasFollowTheChartsOwnPartsOfThePod(t *testing.T) {
	before, after := render(t, everything), render(t, everything+extras)

	want := decode[apps.StatefulSet](t, before["statefulset.yaml"], 0).Spec.Template.Spec
	node := &want.Containers[0]
	node.Env = append(node.Env, core.EnvVar{Name: "GOMAXPROCS", Value: "2"})
	node.VolumeMounts = append(node.VolumeMounts, core.VolumeMount{Name: "shared", MountPath: "/shared"})
	want.Containers = append(want.Containers, core.Container{Name: "agent", Image: "agent", Args: []string{"{{ message }}"}})
	want.InitContainers = []core.Container{{Name: "prepare", Image: "prepare"}}
	want.Volumes = append(want.Volumes, core.Volume{Name: "shared", VolumeSource: core.VolumeSource{EmptyDir: &core.EmptyDirVolumeSource{}}})
	if got := decode[apps.StatefulSet](t, after["statefulset.yaml"], 0).Spec.Template.Spec; !reflect.DeepEqual(got, want) {
		t.Errorf("the extras are missing or misplaced in\n%s", after["statefulset.yaml"])
	}
	if after["apply.yaml"] != before["apply.yaml"] {
		t.Errorf("the Jobs got the extras, and a sidecar would keep them from completing:\n%s", after["apply.yaml"])
	}
}

// `helm upgrade --reuse-values` passes the values of an earlier chart, which had no extras.
func TestValuesWithoutExtrasRenderTheSameManifests(t *testing.T) {
	got := render(t, "{existingSecret: a, extraContainers: null, extraInitContainers: null, extraVolumes: null, extraVolumeMounts: null, extraEnv: null}")
	if want := render(t, "existingSecret: a"); !maps.Equal(got, want) {
		t.Errorf("the manifests are\n%s\nwant\n%s", got, want)
	}
}

func TestTheManualsAuditSidecarMatchesTheSchemasOfKubernetes(t *testing.T) {
	page, err := os.ReadFile("../../docs/operate/kubernetes.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "## Ship the audit log")
	_, block, _ := strings.Cut(section, "```yaml\n")
	values, _, _ := strings.Cut(block, "```")
	manifest := render(t, values)["statefulset.yaml"]
	if err := check([]byte(manifest)); err != nil || !strings.Contains(manifest, "initContainers:") {
		t.Errorf("want a valid pod with a sidecar, got %v in\n%s", err, manifest)
	}
}
