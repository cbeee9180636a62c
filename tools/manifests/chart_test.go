package manifests

import (
	"flag"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/lint"
	"helm.sh/helm/v4/pkg/chart/v2/lint/support"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

var update = flag.Bool("update", false, "write the files that are made from the chart and from docs/monitoring")

const chartDir = "../../packaging/helm/jeton"

// everything turns on each part of the chart, with values that need quoting.
const everything = `
replicas: 5
image: {repository: "registry.example:5000/jeton", tag: "1.0", pullSecrets: ["007"]}
storage: {size: 10Gi, className: fast}
resources: {limits: {memory: 1.5Gi}}
service: {type: LoadBalancer, annotations: {a.example/internal: "true"}}
certificateNames: [jeton.example, "::1"]
backup: {enabled: true, existingClaim: backups, includeCA: true, existingSecret: "008"}
serviceMonitor: {enabled: true, labels: {release: prometheus}, runbookPrefix: "https://git.example.com/jeton/blob/main/"}
settings: {logger.level: debug}
clusterSettings: {oauth.audiences: [https://a.example, $(b)], autopilot.max_trailing_logs: 1000000, autopilot.cleanup_dead_servers: true, auth.lease: ""}
trustServiceAccounts: {enabled: true}
apply: {file: "\uFEFF  # {{ .Release.Name }}\r\n---\r\nroles: {}\r\n", prune: true}
podSecurityContext: {runAsUser: null}
podAnnotations: {a.example/b: "1"}
priorityClassName: high
nodeSelector: {disk: ssd}
tolerations: [{operator: Exists}]
affinity: {nodeAffinity: {}}
`

var examples = map[string]string{
	"defaults":         "",
	"everything":       everything,
	"existing secrets": "{existingSecret: mine, tls: {existingSecret: cert, serverName: jeton.example}, serviceMonitor: {enabled: true, rules: false}, clusterSettings: {auth.lease: 2s}}",
	"extras":           extras,
	"provider":         provider,
	"no resources":     "{resources: null, backup: {enabled: true}, apply: {file: \"r\\0o\\0\"}}",
}

func parse(t *testing.T, values string) map[string]any {
	t.Helper()
	parsed, err := common.ReadValues([]byte(values))
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

// tryRender returns the manifests of a release by the names of their templates.
func tryRender(t *testing.T, release, values string) (map[string]string, error) {
	t.Helper()
	chart, err := loader.Load(chartDir)
	if err != nil {
		t.Fatal(err)
	}
	all, err := util.ToRenderValues(chart, parse(t, values), common.ReleaseOptions{Name: release, Namespace: "auth"}, nil)
	if err != nil {
		return nil, err
	}
	rendered, err := engine.Engine{}.RenderWithContext(t.Context(), chart, all)
	files := map[string]string{}
	for name, text := range rendered {
		if text = strings.TrimSpace(text); text != "" && path.Ext(name) == ".yaml" {
			files[path.Base(name)] = text + "\n"
		}
	}
	return files, err
}

func render(t *testing.T, values string) map[string]string {
	t.Helper()
	files, err := tryRender(t, "jeton", values)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// decode returns the document with index i of a manifest. Unknown fields are errors.
func decode[T any](t *testing.T, manifest string, i int) (object T) {
	t.Helper()
	if err := yaml.UnmarshalStrict(documents([]byte(manifest))[i], &object); err != nil {
		t.Fatalf("%v in\n%s", err, manifest)
	}
	return object
}

// agree checks that a file has the content from which it is made, or writes it with -update.
func agree(t *testing.T, file, want string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("%s is out of date: run `go test ./manifests -update` in tools/", file)
	}
}

func TestTheChartHasTheAlertRulesOfTheDocuments(t *testing.T) {
	rules, err := os.ReadFile("../../docs/monitoring/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	agree(t, filepath.Join(chartDir, "files", "alerts.yml"), string(rules))

	rendered := decode[monitoring.PrometheusRule](t, render(t, everything)["monitoring.yaml"], 2)
	if got, want := len(rendered.Spec.Groups[0].Rules), strings.Count(string(rules), "- alert:"); got != want {
		t.Errorf("the PrometheusRule has %d of %d alerts", got, want)
	}
}

func TestTheAlertsLinkToTheRunbooksBelowThePrefix(t *testing.T) {
	for prefix, want := range map[string]string{
		"":                             "",
		"https://git.example.com/j":    "https://git.example.com/j/",
		"http://wiki:8080/j/?path=v1/": "http://wiki:8080/j/?path=v1/",
	} {
		values := `serviceMonitor: {enabled: true, runbookPrefix: "` + prefix + `"}`
		for _, rule := range decode[monitoring.PrometheusRule](t, render(t, values)["monitoring.yaml"], 2).Spec.Groups[0].Rules {
			if got := rule.Annotations["runbook_url"]; got != want+"docs/operate/runbooks.md#"+strings.ToLower(rule.Alert) {
				t.Errorf("with the prefix %q, %s links to %s", prefix, rule.Alert, got)
			}
		}
	}
}

func TestThePlainManifestsAreRenderedFromTheChart(t *testing.T) {
	files := render(t, "existingSecret: jeton")
	for name, text := range files {
		agree(t, filepath.Join(folder, name), "# Rendered from packaging/helm/jeton.\n"+text)
	}
	if present, _ := filepath.Glob(filepath.Join(folder, "*.yaml")); len(present) != len(files)+1 {
		t.Errorf("%s must have kustomization.yaml and %s", folder, slices.Sorted(maps.Keys(files)))
	}
}

func TestTheChartPassesHelmsLintAndTheSchemasOfKubernetes(t *testing.T) {
	for what, values := range examples {
		for _, message := range lint.RunAll(chartDir, parse(t, values), "auth").Messages {
			if message.Severity > support.InfoSev {
				t.Errorf("%s: %v", what, message)
			}
		}
		for name, text := range render(t, values) {
			for i, document := range documents([]byte(text)) {
				switch {
				case strings.Contains(string(document), "\nkind: ServiceMonitor\n"):
					decode[monitoring.ServiceMonitor](t, text, i)
				case strings.Contains(string(document), "\nkind: PrometheusRule\n"):
					decode[monitoring.PrometheusRule](t, text, i)
				default:
					if err := check(document); err != nil {
						t.Errorf("%s: %s, document %d: %v", what, name, i+1, err)
					}
				}
			}
		}
	}
}

func TestWrongValuesAreRefusedByName(t *testing.T) {
	for values, name := range map[string]string{
		"backup: {existingClaim: b}":         "backup.enabled",
		"backup: {existingSecret: b}":        "backup.includeCA",
		"apply: {file: accounts.yml}":        "--set-file",
		"settings: {http.port: 1}":           "http.port",
		"settings: {cluster: {name: a}}":     "cluster.name",
		"extraEnv: {TZ: UTC}":                "extraEnv",
		"extraContainers: [{image: a}]":      "extraContainers",
		"replicas: 2":                        "replicas",
		"replicaCount: 3":                    "replicaCount",
		"backup: {enable: true}":             "enable",
		"backup: {interval: daily}":          "interval",
		"resources: {limits: {memory: 1G}}":  "memory",
		"certificateNames: ['a, b']":         "certificateNames",
		"serviceMonitor: {runbookPrefix: a}": "runbookPrefix",
		"image: {tag: 1.10}":                 "tag",
	} {
		if _, err := tryRender(t, "jeton", values); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", values, err)
		}
	}
	if _, err := tryRender(t, "jeton", "{certificateNames: [a], tls: {existingSecret: b}}"); err == nil || !strings.Contains(err.Error(), "remove one") {
		t.Errorf("names for a certificate that is not the cluster's: %v", err)
	}
	if _, err := tryRender(t, "1.auth", ""); err == nil || !strings.Contains(err.Error(), "choose a release name") {
		t.Errorf("a release that cannot name a Service: %v", err)
	}
}

func TestScalingAndApplyingRestartNoPod(t *testing.T) {
	before := decode[apps.StatefulSet](t, render(t, "")["statefulset.yaml"], 0).Spec.Template
	after := decode[apps.StatefulSet](t, render(t, "{replicas: 5, apply: {file: x}, trustServiceAccounts: {enabled: true}}")["statefulset.yaml"], 0).Spec.Template
	if before.String() != after.String() {
		t.Errorf("the pod was\n%v\nand is\n%v", before, after)
	}
	after = decode[apps.StatefulSet](t, render(t, "settings: {logger.level: debug}")["statefulset.yaml"], 0).Spec.Template
	if before.String() == after.String() {
		t.Error("a changed jeton.yml restarts no pod, so no node reads it")
	}
}

func TestBootstrapMattersOnlyWithoutTheConfigMapOfTheCA(t *testing.T) {
	const own = "tls: {existingSecret: cert}\n"
	for values, forms := range map[string]bool{
		"": true, "bootstrap: true": true, "bootstrap: false": true,
		own: true, own + "bootstrap: null": true, own + "bootstrap: false": false,
	} {
		settings := render(t, values)["configmap.yaml"]
		if strings.Contains(settings, "cluster.initial_master_nodes") != forms || !strings.Contains(settings, "discovery.seed_hosts") {
			t.Errorf("with %s:\n%s", values, settings)
		}
	}
}

func TestTheMemoryLimitSetsGOMEMLIMIT(t *testing.T) {
	for limit, want := range map[string]string{"1Gi": "819MiB", "1.5Gi": "1228MiB", "500Mi": "400MiB", "null": ""} {
		set := decode[apps.StatefulSet](t, render(t, "resources: {limits: {memory: "+limit+"}}")["statefulset.yaml"], 0)
		env := map[string]string{}
		for _, variable := range set.Spec.Template.Spec.Containers[0].Env {
			env[variable.Name] = variable.Value
		}
		if env["GOMEMLIMIT"] != want {
			t.Errorf("a limit of %s gives %q, want %q", limit, env["GOMEMLIMIT"], want)
		}
	}
}

func TestTheJobGetsTheValuesUnchanged(t *testing.T) {
	manifest := render(t, everything)["apply.yaml"]
	if got, want := decode[core.ConfigMap](t, manifest, 0).Data["file.yml"], "\uFEFF  # {{ .Release.Name }}\r\n---\r\nroles: {}\r\n"; got != want {
		t.Errorf("the file is %q, want %q", got, want)
	}
	want := []string{
		"settings", "set", "auth.lease=", "autopilot.cleanup_dead_servers=true", "autopilot.max_trailing_logs=1000000",
		"oauth.audiences=https://a.example,$$(b)", "oauth.issuer=https://jeton.auth.svc:9200", "--url",
	}
	if got := decode[batch.Job](t, manifest, 2).Spec.Template.Spec.Containers[0].Args; !slices.Equal(got[:len(want)], want) {
		t.Errorf("the settings are %q, want %q", got, want)
	}
	utf16 := render(t, examples["no resources"])["apply.yaml"]
	if got := decode[core.ConfigMap](t, utf16, 0).BinaryData["file.yml"]; string(got) != "r\x00o\x00" {
		t.Errorf("a file in UTF-16 is %q", got)
	}
}
