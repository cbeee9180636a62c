package node

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"strings"
)

const (
	caKey = "ca.crt"
	// ownerKey is the annotation with the UUID of the cluster that has published its CA.
	ownerKey = "jeton/cluster-uuid"
)

// CheckNoCA returns nil only if the ConfigMap is known to have no CA. A published CA proves that a cluster
// was formed, even when none of its nodes can be reached.
func (a *kubernetesAPI) CheckNoCA(ctx context.Context, configMap string) error {
	found, err := a.do(ctx, http.MethodGet, a.url("api/v1", "configmaps", configMap), nil)
	if err != nil {
		return fmt.Errorf("this node forms no cluster until it can read the ConfigMap %s, which shows whether one exists: %w", configMap, err)
	}
	if found.Data[caKey] != "" {
		return fmt.Errorf("the ConfigMap %s has the CA of an existing cluster, so this node forms no new one: bring back that cluster's pods, or recover it. "+
			"If all its data is lost, start over with `%s`", configMap, a.emptyCommand(configMap))
	}
	return nil
}

// PublishCA writes a cluster's CA certificates to an existing ConfigMap, unless it has the CA of a different cluster.
// The UUID identifies a cluster whose CA was replaced, and the CA identifies a recovered cluster, whose UUID is new.
func (a *kubernetesAPI) PublishCA(ctx context.Context, configMap, clusterUUID, certificates string) error {
	address := a.url("api/v1", "configmaps", configMap)
	found, err := a.do(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	published, owner := found.Data[caKey], found.Metadata.Annotations[ownerKey]
	if published != "" && owner != clusterUUID && !shareCertificate(published, certificates) {
		return fmt.Errorf("the ConfigMap %s has the CA of a different cluster: stop the nodes of the cluster that you do not need, and delete their volumes. "+
			"To keep this node's cluster, then run `%s`", configMap, a.emptyCommand(configMap))
	}
	patch, err := json.Marshal(map[string]any{
		// With the version, the API server refuses the patch if the ConfigMap has changed since it was read.
		"metadata": map[string]any{"resourceVersion": found.Metadata.ResourceVersion, "annotations": map[string]string{ownerKey: clusterUUID}},
		"data":     map[string]string{caKey: certificates},
	})
	if err == nil {
		_, err = a.do(ctx, http.MethodPatch, address, patch)
	}
	return err
}

// emptyCommand has no double quotes, which a JSON log would escape.
func (a *kubernetesAPI) emptyCommand(configMap string) string {
	return fmt.Sprintf("kubectl --namespace %s patch configmap %s --patch 'data: null'", a.namespace, configMap)
}

// shareCertificate reports whether two PEM files have a certificate in common.
func shareCertificate(a, b string) bool {
	for block, rest := pem.Decode([]byte(a)); block != nil; block, rest = pem.Decode(rest) {
		if strings.Contains(b, string(pem.EncodeToMemory(block))) {
			return true
		}
	}
	return false
}
