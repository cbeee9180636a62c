package manifests

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/yaml"
)

// withoutHooks returns what Argo CD compares, and what Helm applies again in a rollback.
func withoutHooks(t *testing.T, files map[string]string) string {
	t.Helper()
	var all strings.Builder
	for _, name := range slices.Sorted(maps.Keys(files)) {
		for _, document := range documents([]byte(files[name])) {
			var object meta.PartialObjectMetadata
			if err := yaml.Unmarshal(document, &object); err != nil {
				t.Fatal(err)
			}
			if object.Annotations["helm.sh/hook"] == "" {
				all.Write(document)
			}
		}
	}
	return all.String()
}

func TestEveryValueOfTheJobsChangesWhatArgoCDCompares(t *testing.T) {
	seen := map[string]string{}
	for _, values := range []string{
		"", "clusterSettings: {auth.lease: 2s}", "clusterSettings: {auth.lease: 3s}", `clusterSettings: {auth.lease: ""}`,
		"apply: {file: a}", "apply: {file: b}", "apply: {file: b, prune: true}", "apply: {file: b}\nclusterSettings: {auth.lease: 2s}",
		"trustServiceAccounts: {enabled: true}", "trustServiceAccounts: {enabled: true, issuer: {audience: a}}",
	} {
		compared := withoutHooks(t, render(t, "existingSecret: mine\n"+values))
		if other, same := seen[compared]; same {
			t.Errorf("a change from %q to %q starts no sync", other, values)
		}
		seen[compared] = values
	}
}

// secrets is a cluster in which the chart's lookup finds Secrets.
type secrets struct{ dynamic.Interface }

func (s secrets) GetClientFor(string, string) (dynamic.NamespaceableResourceInterface, bool, error) {
	return s.Resource(core.SchemeGroupVersion.WithResource("secrets")), true, nil
}

// renderSecret returns secret.yaml for a cluster that already has the Secret.
func renderSecret(t *testing.T, live core.Secret, values string) (string, error) {
	t.Helper()
	chart, err := loader.Load(chartDir)
	if err != nil {
		t.Fatal(err)
	}
	all, err := util.ToRenderValues(chart, parse(t, values), common.ReleaseOptions{Name: "jeton", Namespace: "auth"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	live.Namespace = "auth"
	files, err := engine.RenderWithClientProvider(chart, all, secrets{fake.NewSimpleDynamicClient(scheme.Scheme, &live)})
	return strings.TrimSpace(files["jeton/templates/secret.yaml"]), err
}

func TestNeitherARollbackNorAnUpgradeWritesTheSecret(t *testing.T) {
	files := render(t, "")
	if strings.Contains(withoutHooks(t, files), "kind: Secret") {
		t.Error("a rollback would bring back the password of the installation")
	}
	live := decode[core.Secret](t, files["secret.yaml"], 0)
	if hook := live.Annotations["helm.sh/hook"]; hook != "pre-install,pre-upgrade" || len(live.Data["elastic_password"]) != 40 {
		t.Errorf("the hook is %q, and the password has %d bytes", hook, len(live.Data["elastic_password"]))
	}
	if text, err := renderSecret(t, live, everything); text != "" || err != nil {
		t.Errorf("an upgrade would replace the Secret: %v", err)
	}

	delete(live.Data, "prometheus_password")
	if text, err := renderSecret(t, live, ""); text != "" || err != nil {
		t.Errorf("without a key that is not needed: %v", err)
	}
	if _, err := renderSecret(t, live, everything); err == nil || !strings.Contains(err.Error(), "lacks the key prometheus_password") {
		t.Errorf("without a key that is needed: %v", err)
	}
}

func TestTheBackupPassphraseComesFromASecretThatTheUserNames(t *testing.T) {
	if _, generated := decode[core.Secret](t, render(t, "")["secret.yaml"], 0).Data["backup_passphrase"]; generated {
		t.Error("the chart has generated a passphrase, of which nobody has a copy")
	}
	const encrypted = "backup: {enabled: true, includeCA: true"
	if _, err := tryRender(t, "auth", encrypted+"}"); err == nil || !strings.Contains(err.Error(), "backup.existingSecret=auth-jeton") {
		t.Errorf("without a Secret: %v", err)
	}
	for values, want := range map[string]string{
		encrypted + ", existingSecret: own}":                      "own",
		encrypted + "}\nexistingSecret: all":                      "all",
		encrypted + ", existingSecret: own}\nexistingSecret: all": "own",
	} {
		volumes := decode[apps.StatefulSet](t, render(t, values)["statefulset.yaml"], 0).Spec.Template.Spec.Volumes
		sources := volumes[slices.IndexFunc(volumes, func(v core.Volume) bool { return v.Name == "secrets" })].Projected.Sources
		if last := sources[len(sources)-1].Secret; last.Name != want || last.Items[0].Path != "backup_passphrase" {
			t.Errorf("with %q, the passphrase comes from %v", values, last)
		}
	}
}

func TestHelmPrintsTheLogOfEachStepAndRunsThemInOrder(t *testing.T) {
	files, err := tryRender(t, strings.Repeat("a", 46), everything)
	if err != nil {
		t.Fatal(err)
	}
	for i, command := range []string{"health", "settings", "apply"} {
		job := decode[batch.Job](t, files["apply.yaml"], i+1)
		if pod := job.Spec.Template.Spec; len(pod.InitContainers) > 0 || len(pod.Containers) != 1 || pod.Containers[0].Args[0] != command {
			t.Errorf("%s does not run `jeton %s` as its only container", job.Name, command)
		}
		if job.Annotations["helm.sh/hook-weight"] != strconv.Itoa(i) || job.Annotations["helm.sh/hook-output-log-policy"] != "hook-failed" || len(job.Name) > 63 {
			t.Errorf("%s has %v", job.Name, job.Annotations)
		}
	}
}

func TestADeletedPodWaitsNoLongerThanAMachinesUpgrade(t *testing.T) {
	if seconds := *decode[apps.StatefulSet](t, render(t, "")["statefulset.yaml"], 0).Spec.Template.Spec.TerminationGracePeriodSeconds; seconds != 3600 {
		t.Errorf("the grace period is %d seconds", seconds)
	}
}

func TestTheAuditLogIsOnAndFitsTheVolumeUnlessSettingsSayOtherwise(t *testing.T) {
	const on, size = "xpack.security.audit.enabled: true", "xpack.security.audit.logfile.max_size: "
	for values, want := range map[string][]string{
		"":                       {on, size + "4766kb"},
		"storage: {size: 500M}":  {on, size + "2219kb"},
		"storage: {size: 1.5Gi}": {on, size + "7149kb"},
		"storage: {size: 1Ti}":   {on, size + "102400kb"},
		"settings: {xpack.security.audit.logfile.max_files: 100}":             {on, size + "519kb", "xpack.security.audit.logfile.max_files: 100"},
		"settings: {xpack.security.audit.logfile.max_size: 1mb}":              {on, size + "1mb"},
		"settings: {xpack.security.audit.enabled: true}":                      {size + "4766kb", on},
		"settings: {xpack.security.audit.enabled: false}":                     {"xpack.security.audit.enabled: false"},
		"settings: {xpack: {security: {audit: {enabled: 'false'}}}}":          nil,
		"settings: {xpack.security: {audit.logfile: {max_size: 1mb}}, a: {}}": {on},
	} {
		var got []string
		for line := range strings.Lines(decode[core.ConfigMap](t, render(t, values)["configmap.yaml"], 0).Data["jeton.yml"]) {
			if strings.HasPrefix(line, "xpack.security.audit.") {
				got = append(got, strings.TrimSpace(line))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q gives %q, want %q", values, got, want)
		}
	}
}

func TestTheFeatureLevelIsHeldInTheEnvironment(t *testing.T) {
	pod := decode[apps.StatefulSet](t, render(t, "maxFeatureLevel: 17")["statefulset.yaml"], 0).Spec.Template.Spec
	if env := pod.Containers[0].Env; !slices.Contains(env, core.EnvVar{Name: "JETON_NODE_MAX_FEATURE_LEVEL", Value: "17"}) {
		t.Errorf("the environment is %v", env)
	}
}
