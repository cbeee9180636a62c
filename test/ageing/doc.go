// Package ageing has no code but tests. They show that a node's disk and its time to start depend on how much
// it stores, and not on how long it has run.
//
// Each test runs three processes with the Helm chart's settings, on tmpfs volumes of the chart's size. This needs
// Linux with user namespaces. The tests are short, unless `make ageing` runs them.
package ageing
