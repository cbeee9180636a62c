package kubernetes

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestDeletedPodsAndALostVolumeHeal(t *testing.T) {
	r := newRelease(t)
	r.install()
	tr := r.startTraffic(r.ca())

	r.kubectl("delete", "pod", "jeton-0", "jeton-1") // they take turns
	r.awaitNodes(3)

	// The first node is the one that could bootstrap a second cluster.
	disk := r.volume("data-jeton-0")
	r.kubectl("delete", "persistentvolumeclaim/data-jeton-0", "pod/jeton-0")
	r.awaitNodes(3)
	if r.volume("data-jeton-0") == disk {
		t.Error("the pod has its old volume")
	}
	tr.stop()

	// Stopping all nodes removes none.
	r.kubectl("scale", "statefulset/jeton", "--replicas", "0")
	r.awaitNoPods()
	r.upgrade("--force-conflicts") // kubectl now owns the number of replicas
	r.awaitNodes(3)
	tr.verify()
}

func TestAClientLeavesAPodThatIsCutOff(t *testing.T) {
	r := newRelease(t)
	r.install()
	token := r.jeton("token", "create", "elastic/fleet-server/gateway")
	c := r.newClient(r.ca())
	body, err := c.expect(http.StatusOK, http.MethodGet, "/", basic("elastic", r.secret("elastic_password")), "")
	must(t, err)
	_, pod, _ := strings.Cut(body, `"name":"`)
	pod, _, _ = strings.Cut(pod, `"`)

	// The client's connection stays intact: only the cluster port is blocked.
	r.cutOff(pod)
	eventually(t, "the client has reached another pod", func() error { return c.check(http.StatusOK, token) })
}

// cutOff drops the TCP packets between these pods and all other pods until the test ends, and waits until they are
// not ready.
func (r release) cutOff(pods ...string) {
	r.t.Helper()
	var addresses []string
	for _, pod := range pods {
		addresses = append(addresses, r.get("pod/"+pod, ".status.podIP"))
	}
	run(r.t, fmt.Sprintf(`table bridge partition {
		chain forward {
			type filter hook forward priority 0
			ip saddr { %[1]s } meta l4proto tcp drop
			ip daddr { %[1]s } meta l4proto tcp drop
		}
	}`, strings.Join(addresses, ", ")), "nft", "--file", "-")
	r.t.Cleanup(func() { run(r.t, "", "nft", "delete", "table", "bridge", "partition") })
	for _, pod := range pods {
		r.awaitUnready(pod)
	}
}

func (r release) awaitUnready(pod string) {
	r.t.Helper()
	r.kubectl("wait", "--for", "condition=Ready=false", "pod/"+pod, "--timeout", patience.String())
}

func TestALostPasswordIsResetAndABackupRestored(t *testing.T) {
	r := newRelease(t)
	r.apply(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: backups}, spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}`)
	r.install("--set", "backup.enabled=true,backup.interval=1m,backup.existingClaim=backups")
	home := t.TempDir()
	r.follow("Encrypt the backups", home)
	r.awaitNodes(3)
	ca := r.ca()
	tr := r.startTraffic(ca)

	lost := r.secret("elastic_password")
	password := r.kubectl("exec", "jeton-0", "--", "jeton", "reset-password", "-u", "elastic", "--batch", "--silent")
	r.kubectl("patch", "secret", "jeton", "--patch-file", save(t, `stringData: {elastic_password: "`+password+`"}`))
	for password, status := range map[string]int{lost: http.StatusUnauthorized, password: http.StatusOK} {
		_, err := r.newClient(ca).expect(status, http.MethodGet, "/", basic("elastic", password), "")
		must(t, err)
	}
	r.upgrade("--set", "clusterSettings.auth\\.lease=4s") // the Jobs sign in with the new one
	r.helm("rollback", "jeton", "2")
	if r.secret("elastic_password") != password {
		t.Error("the rollback has brought back the lost password")
	}
	tr.stop()
	eventually(t, "the pod has the new password", prints("green", r.inPod("jeton-0", "health")...))
	run(t, "", "sh", "-ec", fmt.Sprintf("%s >%s; %s <%[2]s", strings.Join(r.inPod("jeton-0", "backup", "save", "-"), " "), save(t, ""),
		strings.Join(r.inPod("jeton-0", "backup", "restore", "-", "--yes"), " ")))

	backups := func() []string {
		files, _ := filepath.Glob(filepath.Join(r.volume("backups"), "jeton-1", "*.backup"))
		return files
	}
	// One backup may have begun before the last write.
	want := len(backups()) + 2
	eventually(t, "a backup has all tokens", func() error {
		if len(backups()) < want {
			return errors.New("not yet")
		}
		return nil
	})
	newest := backups()[want-1]
	r.jeton("backup", "restore", "/var/backups/jeton/jeton-1/"+filepath.Base(newest), "--passphrase-file", passphraseFile, "--dry-run")
	encrypted := testkit.ReadFile(t, newest)
	if strings.Contains(encrypted, "fleet-server") {
		t.Error("the backup is not encrypted")
	}
	must(t, os.WriteFile(filepath.Join(home, "jeton.backup"), []byte(encrypted), 0o600))

	disk := r.volume("data-jeton-0")
	r.follow("Start over", home)
	if r.volume("data-jeton-0") == disk {
		t.Error("the pod has its old volume")
	}
	r.awaitNodes(3)
	eventually(t, "the old CA is back", func() error {
		if r.ca() != ca {
			return errors.New("the ConfigMap has another")
		}
		return nil
	})
	tr.verify()
}

// No operator runs here, so the test scrapes as the ServiceMonitor tells Prometheus to.
func TestExistingSecretsAnOwnCertificateAndMetrics(t *testing.T) {
	r := newRelease(t)
	for _, kind := range []string{"ServiceMonitor", "PrometheusRule"} {
		r.apply(fmt.Sprintf(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %[2]s.monitoring.coreos.com},
			spec: {group: monitoring.coreos.com, scope: Namespaced, names: {kind: %[1]s, plural: %[2]s},
			versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`,
			kind, strings.ToLower(kind)+"s"))
	}
	dir := t.TempDir()
	run(t, "", "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=own", "-addext", "subjectAltName=DNS:"+r.host(), "-keyout", dir+"/tls.key", "-out", dir+"/tls.crt")
	r.kubectl("create", "secret", "generic", "certificate", "--from-file", dir, "--from-file", "ca.crt="+dir+"/tls.crt")
	ca, err := os.ReadFile(dir + "/tls.crt")
	must(t, err)

	// Another release's Secret serves as the existing one.
	generated := run(t, "", "helm", "template", "jeton", "packaging/helm/jeton", "--show-only", "templates/secret.yaml")
	r.apply(generated)
	// No provider listens at the issuer's address. That must not keep the nodes from starting.
	r.kubectl("create", "secret", "generic", "provider", "--from-literal", "client_secret=the-clients-secret", "--from-file", "ca.crt="+dir+"/tls.crt")
	r.install("--set", "existingSecret=jeton,tls.existingSecret=certificate,serviceMonitor.enabled=true", "--set-file", "apply.file="+save(t, "accounts: {apps/ci: {}}\n"),
		"--set", `oidc.issuer=https://127.0.0.1:1,oidc.clientID=jeton,oidc.existingSecret=provider,oidc.privateCA=true,clusterSettings.oauth\.issuer=https://`+r.host()+":9200")
	r.jeton("account", "show", "apps/ci")

	endpoint := func(field string) string { return r.get("servicemonitor/jeton", ".spec.endpoints[0]."+field) }
	c := r.newClient(string(ca))
	c.transport().TLSClientConfig.ServerName = endpoint("tlsConfig.serverName")
	for _, c.host = range r.pods(".status.podIP") {
		metrics, err := c.expect(http.StatusOK, http.MethodGet, "/metrics", basic("prometheus", r.secret(endpoint("basicAuth.password.key"))), "")
		if err != nil || !strings.Contains(metrics, "jeton_cluster_leader_known 1") {
			t.Errorf("%v\n%s", err, metrics)
		}
		page, err := c.expect(http.StatusOK, http.MethodGet, "/_console/sign-in", "", "")
		if err != nil || !strings.Contains(page, "Sign in with SSO") {
			t.Errorf("%v\n%s", err, page)
		}
	}
	r.kubectl("exec", "jeton-0", "--", "jeton", "reset-password", "-u", "elastic", "--batch")
}
