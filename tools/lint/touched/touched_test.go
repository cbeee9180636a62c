package main

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestAChangeTouchesTheTestsThatDependOnIt(t *testing.T) {
	files := fstest.MapFS{}
	for name, source := range map[string]string{
		"go.mod":                  "",
		"fsm/fsm.go":              `package fsm`,
		"fsm/fsm_test.go":         `package fsm; const accounts = "*/*"`,
		"console/pages.go":        "package console\n//go:embed pages\nvar pages string",
		"node/node.go":            `package node; import ("jeton/fsm"; "jeton/console")`,
		"node/node_test.go":       `package node; import "jeton/kit"; const a, b = "../docs/reference/metrics.md", "../fsm/testdata/*.bin"`,
		"kit/kit.go":              `package kit`,
		"cmd/jeton/main.go":       `package main; import "jeton/node"`,
		"cmd/jeton/main_test.go":  `package main; var readme = filepath.Join("..", "..", "README.md")`,
		"test/go.mod":             "",
		"test/faults/run_test.go": `package faults; var build = []string{"../..", "./cmd/jeton"}`,
		"tools/go.mod":            "",
		"tools/chart/a_test.go":   `package chart; const chart = "../../packaging/helm"`,
	} {
		files[name] = &fstest.MapFile{Data: []byte(source)}
	}
	repo, err := load(files)
	if err != nil {
		t.Fatal(err)
	}
	for changed, want := range map[string]string{
		"fsm/new.go":                 "cmd/jeton fsm node test/faults",
		"fsm/fsm_test.go":            "fsm",
		"fsm/testdata/entry.bin":     "fsm node",
		"fsm/README.txt":             "fsm",
		"kit/kit.go":                 "node",
		"console/pages/index.html":   "cmd/jeton node test/faults",
		"docs/reference/metrics.md":  "node",
		"docs/internals/raft.md":     "",
		"README.md":                  "cmd/jeton",
		"packaging/helm/values.yaml": "tools/chart",
		"test/go.sum":                "test/faults",
	} {
		if got := strings.Join(repo.touchedBy([]string{changed}), " "); got != want {
			t.Errorf("%s touches %q, want %q", changed, got, want)
		}
	}
}
