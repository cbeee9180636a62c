package node

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"jeton/model/workload"
)

// This file, with kubernetes_*.go, is what a node needs from Kubernetes when it runs in a StatefulSet: a few
// requests to the API server, and the rules for stopping and removing nodes. Kubernetes' own
// client would double the size of the program.

const (
	credentialsDir        = "/var/run/secrets/kubernetes.io/serviceaccount"
	kubernetesTimeout     = 5 * time.Second
	maxKubernetesResponse = 4 << 20 // bytes; Kubernetes stores no larger object
)

var (
	// errKubernetesNotFound means that the object does not exist.
	errKubernetesNotFound = errors.New("not found")
	// errKubernetesDenied means that the pod's service account is deleted or lacks the permission.
	errKubernetesDenied = errors.New("denied to the pod's service account")
)

// kubernetesAPI is the API server, as the pod's service account uses it within its namespace.
type kubernetesAPI struct {
	base      string // URL
	dir       string // with the service account's files
	namespace string
	http      *http.Client
}

// kubernetesInCluster returns the API server of the pod that this program runs in.
func kubernetesInCluster() (*kubernetesAPI, error) {
	host, port := os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return nil, errors.New("KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are unset, so this is not a pod")
	}
	return openKubernetesAPI("https://"+net.JoinHostPort(host, port), credentialsDir)
}

func openKubernetesAPI(base, dir string) (*kubernetesAPI, error) {
	namespace, err := os.ReadFile(filepath.Join(dir, "namespace"))
	if err != nil {
		return nil, fmt.Errorf("the pod needs automountServiceAccountToken: %w", err)
	}
	ca, err := os.ReadFile(filepath.Join(dir, "ca.crt"))
	roots := x509.NewCertPool()
	if err != nil || !roots.AppendCertsFromPEM(ca) {
		return nil, errors.Join(fmt.Errorf("%s has no certificate of the API server's CA", dir), err)
	}
	return &kubernetesAPI{base: base, dir: dir, namespace: strings.TrimSpace(string(namespace)), http: &http.Client{
		Transport:     &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, IdleConnTimeout: time.Minute},
		Timeout:       kubernetesTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// ServiceNames returns the names by which pods reach a Service of this namespace.
func (a *kubernetesAPI) ServiceNames(service string) []string {
	qualified := service + "." + a.namespace
	return []string{service, qualified, qualified + ".svc", qualified + ".svc.cluster.local"}
}

// kubernetesObject has the fields of a pod, a StatefulSet, a ConfigMap or a namespace that matter here.
type kubernetesObject struct {
	Metadata struct {
		// DeletionTimestamp is when the grace period of an object that is being deleted ends.
		DeletionTimestamp time.Time         `json:"deletionTimestamp"`
		ResourceVersion   string            `json:"resourceVersion"`
		Annotations       map[string]string `json:"annotations"`
	} `json:"metadata"`
	Spec struct {
		Replicas int `json:"replicas"`
	} `json:"spec"`
	Data map[string]string `json:"data"`
}

// Replicas returns how many pods the StatefulSet is meant to have: none once it or its namespace
// is being deleted. A namespace loses its pods first, and the StatefulSet only after them.
func (a *kubernetesAPI) Replicas(ctx context.Context, statefulSet string) (int, error) {
	namespace, err := a.do(ctx, http.MethodGet, a.url("api/v1"), nil)
	if err != nil || !namespace.Metadata.DeletionTimestamp.IsZero() {
		return 0, err
	}
	set, err := a.do(ctx, http.MethodGet, a.url("apis/apps/v1", "statefulsets", statefulSet), nil)
	if errors.Is(err, errKubernetesNotFound) || !set.Metadata.DeletionTimestamp.IsZero() {
		return 0, nil
	}
	return set.Spec.Replicas, err
}

// Deadline returns when Kubernetes kills a pod that is being deleted. It is zero for other pods.
func (a *kubernetesAPI) Deadline(ctx context.Context, pod string) (time.Time, error) {
	found, err := a.do(ctx, http.MethodGet, a.url("api/v1", "pods", pod), nil)
	return found.Metadata.DeletionTimestamp, err
}

// url returns the address of the namespace, or of what is below it.
func (a *kubernetesAPI) url(group string, below ...string) string {
	address := a.base + "/" + group + "/namespaces/" + url.PathEscape(a.namespace)
	for _, segment := range below {
		address += "/" + url.PathEscape(segment)
	}
	return address
}

func (a *kubernetesAPI) do(ctx context.Context, method, address string, patch []byte) (found kubernetesObject, err error) {
	content, err := os.ReadFile(filepath.Join(a.dir, "token")) // the kubelet replaces it regularly
	if err != nil {
		return found, err
	}
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(patch))
	if err != nil {
		return found, err
	}
	token := strings.TrimSpace(string(content))
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/merge-patch+json")
	resp, err := a.http.Do(req)
	if err != nil {
		return found, err
	}
	defer func() { _ = resp.Body.Close() }()
	switch resp.StatusCode {
	case http.StatusOK:
		err = json.NewDecoder(io.LimitReader(resp.Body, maxKubernetesResponse)).Decode(&found)
	case http.StatusNotFound:
		err = errKubernetesNotFound
	case http.StatusUnauthorized:
		err = whyUnauthorized(token)
	case http.StatusForbidden:
		err = errKubernetesDenied
	default:
		err = errors.New(resp.Status)
	}
	if err != nil {
		return kubernetesObject{}, fmt.Errorf("%s %s: %w", method, req.URL.Path, err)
	}
	return found, nil
}

// whyUnauthorized returns the error for a 401. The refusal of an expired token says nothing about the service account.
// The kubelet does not renew the token of a terminating pod (https://github.com/kubernetes/kubernetes/issues/116481).
func whyUnauthorized(token string) error {
	if jwt, err := workload.ParseAnySize(token); err == nil && !jwt.Expires.IsZero() && time.Now().After(jwt.Expires) {
		return errors.New("the pod's service account token has expired, and the kubelet has not renewed it")
	}
	return errKubernetesDenied
}
