// Package kubernetes runs the Helm chart and the plain manifests in a real Kubernetes. It has no
// code but tests, which skip unless cluster.sh runs them. `make kubernetes` does that.
package kubernetes
