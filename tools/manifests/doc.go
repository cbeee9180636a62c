// Package manifests lints and renders the Helm chart, and checks the result against the schemas
// that Kubernetes publishes for Go. It has no code but tests. They check kinds and fields;
// packaging/ checks that the manifests have what Jeton needs, and test/kubernetes runs them.
//
// With -update, the tests write packaging/kubernetes, packaging/testdata and the chart's copy of
// the alert rules.
package manifests
