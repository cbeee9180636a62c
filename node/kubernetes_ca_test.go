package node

import (
	"encoding/json"
	"encoding/pem"
	"net/http"
	"testing"

	"jeton/internal/testing/testkit"
)

func certificate(name string) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte(name)}))
}

func configMap(owner, certificates string) (o kubernetesObject) {
	o.Metadata.ResourceVersion, o.Metadata.Annotations = "7", map[string]string{ownerKey: owner}
	o.Data = map[string]string{caKey: certificates}
	return o
}

// serveConfigMap returns an API server that always responds with stored, and passes on the patches that it gets.
func serveConfigMap(t *testing.T, stored kubernetesObject) (*kubernetesAPI, chan kubernetesObject) {
	t.Helper()
	patches := make(chan kubernetesObject, 1)
	return serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPatch {
			var patch kubernetesObject
			if err := json.NewDecoder(r.Body).Decode(&patch); err != nil {
				t.Error(err)
			}
			patches <- patch
		}
		_ = json.NewEncoder(w).Encode(stored)
	}), patches
}

func TestOnlyAConfigMapThatIsKnownToBeEmptyAllowsANewCluster(t *testing.T) {
	for about, empty := range map[string]kubernetesObject{"new": {}, "emptied": configMap("previous", "")} {
		api, _ := serveConfigMap(t, empty)
		if err := api.CheckNoCA(t.Context(), "jeton-ca"); err != nil {
			t.Errorf("%s: %v", about, err)
		}
	}

	api, _ := serveConfigMap(t, configMap("", certificate("a")))
	testkit.WantError(t, api.CheckNoCA(t.Context(), "jeton-ca"), "kubectl --namespace shop patch configmap jeton-ca")

	// The response 200 has no body, and 0 stands for a lost connection.
	for _, status := range []int{0, http.StatusOK, http.StatusForbidden, http.StatusNotFound, http.StatusServiceUnavailable} {
		api := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet {
				t.Errorf("after the status %d, the ConfigMap was written", status)
			}
			if status == 0 {
				panic(http.ErrAbortHandler)
			}
			w.WriteHeader(status)
		})
		testkit.WantError(t, api.CheckNoCA(t.Context(), "jeton-ca"), "until it can read the ConfigMap jeton-ca")
		testkit.WantError(t, api.PublishCA(t.Context(), "jeton-ca", "ours", certificate("a")), "configmaps/jeton-ca")
	}
}

func TestAClusterReplacesOnlyItsOwnCA(t *testing.T) {
	ours := certificate("current") + certificate("next")
	for about, stored := range map[string]kubernetesObject{
		"a new ConfigMap":               configMap("", ""),
		"an emptied ConfigMap":          configMap("previous", ""),
		"a restart while bootstrapping": configMap("ours", ours),
		"a replaced CA":                 configMap("ours", certificate("stolen")),
		"a recovered cluster":           configMap("previous", certificate("current")),
		"no annotation":                 configMap("", certificate("previous")+certificate("current")),
	} {
		api, patches := serveConfigMap(t, stored)
		if err := api.PublishCA(t.Context(), "jeton-ca", "ours", ours); err != nil {
			t.Fatalf("%s: %v", about, err)
		}
		if patch := <-patches; patch.Data[caKey] != ours || patch.Metadata.Annotations[ownerKey] != "ours" || patch.Metadata.ResourceVersion != "7" {
			t.Errorf("%s: the patch is %+v", about, patch)
		}
	}

	for _, owner := range []string{"theirs", ""} {
		api, patches := serveConfigMap(t, configMap(owner, certificate("theirs")))
		testkit.WantError(t, api.PublishCA(t.Context(), "jeton-ca", "ours", ours), "has the CA of a different cluster")
		if len(patches) > 0 {
			t.Errorf("the CA of the cluster %q was overwritten", owner)
		}
	}
}
