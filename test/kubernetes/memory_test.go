package kubernetes

import (
	"slices"
	"testing"

	"jeton/test/outgrow"
)

func TestAStateOutgrowsThePodsMemory(t *testing.T) {
	// The usual volumes are on a tmpfs, whose files would count as the pods' memory.
	disk := t.TempDir()
	r := release{newNamespace(t, "auth")}
	r.provideVolumesIn("disk", disk, 3)
	r.install("--set", "resources.limits.memory=256Mi,storage.className=disk")
	urls := func() (urls []string) {
		for _, address := range r.pods(".status.podIP") {
			urls = append(urls, "https://"+address+":9200")
		}
		return urls
	}
	mustNotHaveBeenKilled := func() {
		t.Helper()
		if restarts := r.pods(".status.containerStatuses[0].restartCount"); !slices.Equal(restarts, []string{"0", "0", "0"}) {
			t.Fatalf("the pods were restarted %q times", restarts)
		}
	}
	kinds := []outgrow.Growth{outgrow.LargeToken, outgrow.Import, outgrow.Service}
	clients := outgrow.Open(t, r.newClient(r.ca()).http, r.secret("elastic_password"), urls()...)

	clients.WithTraffic(func() { clients.Outgrow(kinds...) })
	mustNotHaveBeenKilled()

	r.kubectl("delete", "pods", "--selector", "app.kubernetes.io/name=jeton")
	r.awaitNodes(3)
	clients.URLs = urls()
	clients.WithTraffic(func() {
		clients.MustRefuse(kinds...)
		r.jeton("account", "delete", "team7/app", "--force") // the command shares the pod's memory
		clients.Add(6, 1, outgrow.LargeToken)
	})
	mustNotHaveBeenKilled()
}
