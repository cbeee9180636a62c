package kubernetes

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"testing"
)

// refusalWithOneUnreachable shows that jeton-1 has answered, because jeton-2 cannot. The message has jeton-2's
// previous address in place of its name if the DNS server had still cached that address.
var refusalWithOneUnreachable = regexp.MustCompile("--patch 'data: null'`; no answer from [^,\n]+; start those nodes")

func TestPodsThatLoseTheirVolumesFormNoSecondCluster(t *testing.T) {
	r := newRelease(t)
	r.install()
	ca, token := r.ca(), r.jeton("token", "create", "elastic/fleet-server/gateway")

	// Two volumes are lost, and the third pod cannot start while its disk is away.
	r.kubectl("scale", "statefulset/jeton", "--replicas", "0")
	r.awaitNoPods()
	disk := r.volume("data-jeton-2")
	must(t, os.Rename(disk, disk+".away"))
	r.kubectl("delete", "persistentvolumeclaims", "data-jeton-0", "data-jeton-1")
	r.kubectl("scale", "statefulset/jeton", "--replicas", "3")
	eventually(t, "the empty pods have met, and refuse to form a cluster", func() error {
		if r.ca() != ca {
			t.Fatal("a second cluster has overwritten the CA")
		}
		if log, err := try("", r.command("logs", "jeton-0")...); !refusalWithOneUnreachable.MatchString(log) {
			return errors.Join(errors.New(log), err)
		}
		return nil
	})

	r.helm("uninstall", "jeton")
	r.awaitNoPods()
	if r.get("configmap/jeton-ca", `.data.ca\.crt`) == "" {
		t.Fatal("after reinstalling, nothing would show that a cluster exists")
	}

	// The disk returns, and the cluster is recovered from it.
	must(t, os.Rename(disk+".away", disk))
	r.apply(`{apiVersion: v1, kind: Pod, metadata: {name: recover}, spec: {restartPolicy: Never, enableServiceLinks: false,
		securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}},
		volumes: [{name: data, persistentVolumeClaim: {claimName: data-jeton-2}}],
		containers: [{name: jeton, image: "jeton-test:current", volumeMounts: [{name: data, mountPath: /var/lib/jeton}],
			args: [node, recover, --confirm, -E, path.data=/var/lib/jeton/data, -E, node.name=jeton-2],
			securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]}}`)
	r.kubectl("wait", "--for", "jsonpath={.status.containerStatuses[0].state.terminated}", "pod/recover", "--timeout", patience.String())
	t.Log(r.kubectl("logs", "recover"))
	r.kubectl("delete", "pod", "recover")
	r.install()
	must(t, r.newClient(ca).check(http.StatusOK, token))
	r.awaitOwnerOfCA("jeton-2")
}

// awaitOwnerOfCA waits until the ConfigMap of the CA names the pod's cluster.
func (r release) awaitOwnerOfCA(pod string) {
	r.t.Helper()
	c := r.newClient(r.ca())
	c.host = r.get("pod/"+pod, ".status.podIP")
	body, err := c.expect(http.StatusOK, http.MethodGet, "/", basic("elastic", r.secret("elastic_password")), "")
	must(r.t, err)
	var info struct {
		UUID string `json:"cluster_uuid"`
	}
	must(r.t, json.Unmarshal([]byte(body), &info))
	eventually(r.t, "the ConfigMap names the cluster", prints("jeton/cluster-uuid: "+info.UUID, r.command("get", "configmap/jeton-ca", "--output", "yaml")...))
}

func TestAClusterFormsOnlyOnceItsCAIsPublished(t *testing.T) {
	r := newRelease(t)
	allow := func(verbs string) {
		r.kubectl("patch", "role/jeton", "--type", "json", "--patch", fmt.Sprintf(`[{"op": "replace", "path": "/rules/3/verbs", "value": [%s]}]`, verbs))
	}
	// The pods start once their Secret exists.
	r.helm("install", "jeton", "packaging/helm/jeton", "--set", testValues, "--set", "existingSecret=jeton")
	allow(`"patch"`)
	r.apply(run(t, "", "helm", "template", "jeton", "packaging/helm/jeton", "--show-only", "templates/secret.yaml"))
	for _, pod := range []string{"jeton-0", "jeton-1", "jeton-2"} {
		eventually(t, pod+" waits for the API server", prints("until it can read the ConfigMap jeton-ca", r.command("logs", pod)...))
	}

	allow(`"get"`)
	eventually(t, "the chosen node has stopped before it created the cluster",
		prints("before its CA is published", r.command("logs", "--selector", "app.kubernetes.io/name=jeton", "--tail", "-1")...))

	allow(`"get", "patch"`)
	r.awaitNodes(3)
	r.awaitOwnerOfCA("jeton-0")

	// The next CA has nothing in common with the published one.
	r.jeton("ca", "rotate", "--yes")
	eventually(t, "the next CA is published", func() error { return r.newClient(r.ca()).check(http.StatusUnauthorized, "wrong") })
}
