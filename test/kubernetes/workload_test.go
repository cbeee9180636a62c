package kubernetes

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// restricted is what the Pod Security Standard of the namespaces demands of a container.
const restricted = `securityContext: {runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}`

func TestAPodCallsAServiceWithItsProjectedToken(t *testing.T) {
	r, shop, other := newRelease(t), newNamespace(t, "shop"), newNamespace(t, "other")
	r.install("--set", "trustServiceAccounts.enabled=true", "--set-file", "apply.file="+save(t, `
accounts:
  shop/checkout:
    trusts:
      pods:
        issuer: kubernetes
        claims: {sub: "system:serviceaccount:`+shop.name+`:checkout"}
`))
	r.startOrders("--require", "account=shop/checkout", "--upstream", "http://127.0.0.1:8080", "--node", "https://"+r.host()+":9200")

	orders := "http://orders." + r.name + ".svc:8000"
	first := r.startCaller(shop, "first", orders)
	first.awaitAnswer("200 shop/checkout")
	if answer := r.startCaller(other, "stranger", orders).call(); !strings.HasPrefix(answer, "401") {
		t.Errorf("a pod of another namespace got %q", answer)
	}

	// The API server signs with a new key, and still lists the old one. New pods get new tokens.
	signing, verifying := filepath.Join(stateDir, "signing.key"), filepath.Join(stateDir, "verifying.keys")
	oldKey, err := os.ReadFile(signing)
	newKey := run(t, "", "openssl", "genrsa", "2048") + "\n"
	must(t, errors.Join(err, os.WriteFile(signing, []byte(newKey), 0o600), os.WriteFile(verifying, append(oldKey, newKey...), 0o600)))
	restart(t, "kube-apiserver")
	second := r.startCaller(shop, "second", orders)
	second.awaitAnswer("200 shop/checkout")
	if first.tokenHeader() == second.tokenHeader() {
		t.Error("both pods have tokens of the same key")
	}
	// Before the old key is withdrawn, Jeton's pods need new tokens too. The kubelet would take an hour.
	r.kubectl("rollout", "restart", "statefulset/jeton")
	r.awaitNodes(3)
	if answers := first.answers(); !slices.Equal(answers, []string{"200"}) {
		t.Errorf("while the key was rotated, the first pod got %s", answers)
	}
	// The first token of the new key makes the leader fetch it. No request waits for that.
	if answers := second.answers(); slices.Index(answers, "200") != len(answers)-1 {
		t.Errorf("with the new key, the second pod got %s", answers)
	}

	must(t, os.WriteFile(verifying, []byte(newKey), 0o600))
	restart(t, "kube-apiserver")
	r.jeton("issuer", "refresh", "kubernetes")
	if withdrawn, current := first.call(), second.call(); !strings.HasPrefix(withdrawn, "401") || current != "200 shop/checkout" {
		t.Errorf("the withdrawn key got %q, and the current one %q", withdrawn, current)
	}

	r.jeton("trust", "delete", "shop/checkout/pods")
	if answer := second.call(); !strings.HasPrefix(answer, "401") {
		t.Errorf("after the trust was removed, the pod got %q", answer)
	}
}

// startOrders starts the Service orders: nginx with the configuration of `jeton gateway`, in
// front of a server that answers with the caller's name.
func (r release) startOrders(flags ...string) {
	r.t.Helper()
	gateway := r.jeton(append([]string{"gateway", "nginx", "--listen", "8000", "--allow-plain-http", "--ca-file", "/etc/jeton/ca.crt"}, flags...)...)
	r.kubectl("create", "configmap", "orders", "--from-literal", `nginx.conf=daemon off; pid /tmp/pid; events {}
		http { access_log off; server { listen 127.0.0.1:8080; return 200 $http_remote_user; }`+"\n"+gateway+"\n}")
	r.apply(`{apiVersion: v1, kind: Pod, metadata: {name: orders, labels: {app.kubernetes.io/name: orders}}, spec: {
		containers: [{name: nginx, image: jeton-test-tools, imagePullPolicy: Never, command: [nginx, -e, stderr, -c, /etc/nginx/nginx.conf], ` + restricted + `,
			readinessProbe: {tcpSocket: {port: 8000}, periodSeconds: 1, failureThreshold: 60},
			volumeMounts: [{name: config, mountPath: /etc/nginx}, {name: ca, mountPath: /etc/jeton}]}],
		volumes: [{name: config, configMap: {name: orders}}, {name: ca, configMap: {name: jeton-ca}}]}}`)
	r.kubectl("expose", "pod", "orders", "--port", "8000")
	eventually(r.t, "nginx demands a token", prints("401", "curl", "--silent", "--max-time", "5", "--write-out", "%{http_code}", "http://orders."+r.name+".svc:8000"))
}

// caller is a pod of the service account checkout. It calls a URL five times a second with its
// projected token, and logs each status.
type caller struct {
	*namespace
	pod  string
	curl string
}

// startCaller starts a caller. If the namespace has the ConfigMap service-root, the pod has its files in /token.
func (r release) startCaller(n *namespace, pod string, curlArgs ...string) caller {
	n.t.Helper()
	c := caller{n, pod, `curl --silent --max-time 10 --output /tmp/body.$$ --write-out '%{http_code}\n' --header "Authorization: Bearer $(cat /token/jwt)" ` + strings.Join(curlArgs, " ")}
	n.apply(`{apiVersion: v1, kind: ServiceAccount, metadata: {name: checkout}}`)
	n.apply(fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s}, spec: {serviceAccountName: checkout, terminationGracePeriodSeconds: 1,
		containers: [{name: curl, image: jeton-test-tools, imagePullPolicy: Never, command: [sh, -c, %q], %s, volumeMounts: [{name: token, mountPath: /token}]}],
		volumes: [{name: token, projected: {sources: [{serviceAccountToken: {path: jwt, audience: "https://%s:9200"}}, {configMap: {name: service-root, optional: true}}]}}]}}`,
		pod, "while sleep 0.2; do "+c.curl+"; done", restricted, r.host()))
	n.kubectl("wait", "--for", "condition=Ready", "pod/"+pod, "--timeout", patience.String())
	return c
}

// call sends one more request, and returns the status and the body.
func (c caller) call() string {
	c.t.Helper()
	return strings.Replace(c.kubectl("exec", c.pod, "--", "sh", "-c", c.curl+"; cat /tmp/body.$$"), "\n", " ", 1)
}

func (c caller) awaitAnswer(want string) {
	c.t.Helper()
	eventually(c.t, c.pod+" gets "+want, func() error {
		if answer := c.call(); answer != want {
			return errors.New(answer)
		}
		return nil
	})
}

// answers returns the statuses so far, without repetitions.
func (c caller) answers() []string {
	c.t.Helper()
	all := strings.Fields(c.kubectl("logs", c.pod))
	c.t.Logf("%s has sent %d requests", c.pod, len(all))
	return slices.Compact(all)
}

// tokenHeader returns the part of the pod's JWT that names the key.
func (c caller) tokenHeader() string {
	c.t.Helper()
	header, _, _ := strings.Cut(c.kubectl("exec", c.pod, "--", "cat", "/token/jwt"), ".")
	return header
}
