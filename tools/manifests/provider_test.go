package manifests

import (
	"path"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
)

// provider has every value of oidc. Its client ID is a number unless the chart quotes it.
const provider = `
oidc:
  name: Okta
  issuer: https://example.okta.com/oauth2/default
  clientID: "0012"
  existingSecret: okta
  privateCA: true
  keySetInSecret: true
  settings: {rp.requested_scopes: [openid, email, groups], claims: {groups: roles}, claims.groups_delimiter: comma, claims.userinfo_groups: true}
clusterSettings: {oauth.issuer: https://jeton.example}
`

// The tests of packaging/ load that file as a node does. This module cannot import the node.
func TestTheSettingsOfAProviderAreRenderedFromTheChart(t *testing.T) {
	settings := decode[core.ConfigMap](t, render(t, provider)["configmap.yaml"], 0).Data["jeton.yml"]
	agree(t, "../../packaging/testdata/provider.yml", "# Rendered from packaging/helm/jeton.\n"+settings)
}

func TestTheProvidersFilesComeFromItsSecret(t *testing.T) {
	files := render(t, provider)
	pod := decode[apps.StatefulSet](t, files["statefulset.yaml"], 0).Spec.Template.Spec
	mounts := map[string]string{}
	for _, mount := range pod.Containers[0].VolumeMounts {
		mounts[mount.Name] = mount.MountPath
	}
	mounted := map[string]string{}
	for _, volume := range pod.Volumes {
		if volume.Secret == nil || volume.Secret.SecretName != "okta" {
			continue
		}
		if mode := *volume.Secret.DefaultMode; mode&0o007 != 0 {
			t.Errorf("a node refuses a secret with the mode %o", mode)
		}
		for _, item := range volume.Secret.Items {
			mounted[item.Key] = path.Join(mounts[volume.Name], item.Path)
		}
	}
	for _, key := range []string{"client_secret", "ca.crt", "jwks.json"} {
		if file, ok := mounted[key]; !ok || !strings.Contains(files["configmap.yaml"], " "+file+"\n") {
			t.Errorf("the key %s is mounted at %q, and the settings are\n%s", key, file, files["configmap.yaml"])
		}
	}

	for name, text := range render(t, strings.Replace(provider, "privateCA: true", "", 1)) {
		if strings.Contains(text, "certificate_authorities") || name == "statefulset.yaml" && strings.Contains(text, "key: ca.crt") {
			t.Errorf("%s needs a CA without oidc.privateCA:\n%s", name, text)
		}
	}
}

func TestAKeySetsURLNeedsNoFile(t *testing.T) {
	values := strings.NewReplacer("keySetInSecret: true", "", "claims: {groups: roles}", `op.jwkset_path: "https://keys.example/jwks"`).Replace(provider)
	files := render(t, values)
	if !strings.Contains(files["configmap.yaml"], "op.jwkset_path: https://keys.example/jwks") || strings.Contains(files["statefulset.yaml"], "jwks.json") {
		t.Errorf("%s\n%s", files["configmap.yaml"], files["statefulset.yaml"])
	}
}

func TestAnIncompleteProviderIsRefusedWithWhatToSet(t *testing.T) {
	for _, c := range []struct{ old, replacement, want string }{
		{"issuer: https://example.okta.com/oauth2/default", "", "set oidc.issuer"},
		{"https://example.okta.com", "http://example.okta.com", "/oidc/issuer"},
		{`clientID: "0012"`, "", "set oidc.clientID"},
		{"existingSecret: okta", "", "set oidc.existingSecret"},
		{"existingSecret: okta", "clientSecret: abc", "clientSecret"},
		{"name: Okta", "name: okta.com", "/oidc/name"},
		{"oauth.issuer: https://jeton.example", "", `clusterSettings.oauth\.issuer=`},
		{"claims: {groups: roles}", "op: {issuer: a}", "sets op.issuer"},
	} {
		if _, err := tryRender(t, "jeton", strings.Replace(provider, c.old, c.replacement, 1)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("with %q for %q: %v", c.replacement, c.old, err)
		}
	}
}

// `helm upgrade --reuse-values` passes the values of an earlier chart, which had no oidc.
func TestValuesWithoutAProviderRenderTheSamePod(t *testing.T) {
	if got, want := render(t, "oidc: null")["statefulset.yaml"], render(t, "")["statefulset.yaml"]; got != want {
		t.Errorf("the StatefulSet is\n%s\nwant\n%s", got, want)
	}
}
