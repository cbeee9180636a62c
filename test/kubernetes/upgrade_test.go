package kubernetes

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestInstallUpgradeScaleAndReinstall(t *testing.T) {
	r := newRelease(t)
	r.install()
	secrets := r.get("secret/jeton", ".data")
	tr := r.startTraffic(r.ca())

	r.upgrade("--set", "image.tag=next", "--set", "certificateNames={jeton.example}")
	r.awaitNodes(3)
	if images := r.pods(".spec.containers[0].image"); !slices.Equal(images, slices.Repeat([]string{"jeton-test:next"}, 3)) {
		t.Errorf("the pods run %s", images)
	}
	named := r.newClient(r.ca())
	named.transport().TLSClientConfig.ServerName = "jeton.example"
	must(t, named.check(http.StatusUnauthorized, "wrong"))

	if events := r.jeton("audit", "--since", "1h"); !strings.Contains(events, "elastic") {
		t.Errorf("the audit log has %q", events)
	}

	pods := r.pods(".metadata.uid")
	for range 2 { // the second time, the new pods find the volumes of removed members
		r.upgrade("--set", "replicas=5")
		r.awaitNodes(5)
		r.upgrade("--set", "replicas=3")
		r.awaitNodes(3)
	}
	if now := r.pods(".metadata.uid"); !slices.Equal(now, pods) {
		t.Errorf("scaling replaced the pods %s by %s", pods, now)
	}
	tr.stop()

	r.helm("uninstall", "jeton")
	r.awaitNoPods()
	r.install()
	tr.verify()
	if r.get("secret/jeton", ".data") != secrets {
		t.Error("the secrets were generated again")
	}
}

func TestAnUpgradeWhileAPodIsDownKeepsTheMajority(t *testing.T) {
	for _, gate := range []string{"MaxUnavailableStatefulSet=false", "MaxUnavailableStatefulSet=true"} {
		t.Run(gate, func(t *testing.T) {
			r := newRelease(t)
			restart(t, "kube-controller-manager", "--feature-gates="+gate)
			t.Cleanup(func() { restart(t, "kube-controller-manager") })
			r.install()
			tr := r.startTraffic(r.ca())

			// The pod cannot start again while its disk is away.
			disk := r.volume("data-jeton-0")
			must(t, os.Rename(disk, disk+".away"))
			r.kubectl("delete", "pod", "jeton-0")
			containers := r.pods(".status.containerStatuses[0].containerID")

			r.upgrade("--set", "image.tag=next")
			if strings.HasSuffix(gate, "false") {
				eventually(t, "Kubernetes has deleted jeton-2, which waits", prints(`"awaited":"jeton-0"`, r.command("logs", "jeton-2")...))
			} else {
				eventually(t, "Kubernetes has updated jeton-0", prints("jeton-test:next", r.command("get", "pod", "jeton-0", "--output", "yaml")...))
			}
			tr.awaitWrites(100)
			if now := r.pods(".status.containerStatuses[0].containerID"); len(now) != 2 || !slices.Equal(now, containers) {
				t.Errorf("the two nodes that ran were %s, and are %s", containers, now)
			}

			must(t, os.Rename(disk+".away", disk))
			r.awaitNodes(3)
			tr.stop()
		})
	}
}

// Kubernetes refuses to change most of a StatefulSet.
func TestThePlainManifestsUpdateThoseOfTheLatestRelease(t *testing.T) {
	r := newRelease(t)
	r.kubectl("create", "secret", "generic", "jeton", "--from-literal", "join_secret="+strings.Repeat("j", 32), "--from-literal", "elastic_password=first-password")
	applyWithImage := func(manifests, tag string) {
		dir := t.TempDir()
		must(t, os.CopyFS(dir, os.DirFS(manifests)))
		file := filepath.Join(dir, "kustomization.yaml")
		text, err := os.ReadFile(file)
		edited := strings.NewReplacer("newName: jeton", "newName: jeton-test", "newTag: dev", "newTag: "+tag).Replace(string(text))
		must(t, errors.Join(err, os.WriteFile(file, []byte(edited), 0o600)))
		r.kubectl("apply", "--kustomize", dir)
	}
	applyWithImage("../../bin/kubernetes/release", "release")
	r.kubectl("rollout", "status", "statefulset/jeton")
	token := r.jeton("token", "create", "elastic/fleet-server/old", "--url", "https://jeton:9200", "--cacert", "/var/lib/jeton/data/ca.crt")

	applyWithImage("../../packaging/kubernetes", "current")
	r.awaitNodes(3)
	must(t, r.newClient(r.ca()).check(http.StatusOK, token))
}

func TestTheChartUpgradesThatOfTheLatestRelease(t *testing.T) {
	r := newRelease(t)
	const chart = "bin/kubernetes/release-chart"
	r.helm("install", "jeton", chart, "--set", testValues, "--set", "image.tag=release,backup.enabled=true,backup.includeCA=true")
	r.awaitNodes(3)
	r.helm("upgrade", "jeton", chart, "--reset-then-reuse-values", "--set", "bootstrap=false")
	r.awaitNodes(3)
	ca, secrets := r.ca(), r.get("secret/jeton", ".data")
	backup := r.jeton("backup", "save", "-", "--passphrase-file", passphraseFile) + "\n"
	tr := r.startTraffic(ca)

	for _, reuse := range []string{"--reuse-values", "--reset-then-reuse-values"} {
		_, err := try("", "helm", "--namespace", r.name, "upgrade", "jeton", "packaging/helm/jeton", reuse)
		testkit.WantError(t, err, "set backup.existingSecret=jeton")
	}
	r.upgrade("--set", "image.tag=current,backup.existingSecret=jeton,maxFeatureLevel=17")
	r.awaitNodes(3)
	if r.get("secret/jeton", ".data") != secrets || r.ca() != ca {
		t.Error("the upgrade has changed the Secret or the CA")
	}
	run(t, backup, r.inPod("jeton-0", "backup", "restore", "-", "--passphrase-file", passphraseFile, "--bring-back", "--dry-run")...)
	r.awaitOwnerOfCA("jeton-0")

	r.helm("rollback", "jeton", "2")
	r.awaitNodes(3)
	tr.stop()
	if r.ca() != ca {
		t.Error("the rollback has changed the CA")
	}
}
