// Package packaging_test checks that the systemd unit, the image, the Kubernetes
// manifests and the packages agree on paths, ports and settings, and use only
// settings that exist. The program itself does not know how it was installed.
package packaging_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/settings"

	"go.yaml.in/yaml/v3"
)

const (
	binary    = "/usr/bin/jeton"
	configDir = "/etc/jeton"
	dataDir   = "/var/lib/jeton"
)

func read(t *testing.T, path ...string) string {
	t.Helper()
	return testkit.ReadFile(t, filepath.Join(path...))
}

// object is a YAML mapping.
type object map[string]any

// documents parses a YAML file. A duplicate key is an error.
func documents(t *testing.T, text string) []object {
	t.Helper()
	var list []object
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var o object
		switch err := decoder.Decode(&o); {
		case err == nil:
			list = append(list, o)
		case err.Error() == "EOF":
			return list
		default:
			t.Fatal(err)
		}
	}
}

// at returns the value at a path of keys, or nil.
func (o object) at(path ...string) any {
	var value any = o
	for _, key := range path {
		inner, _ := value.(object)
		value = inner[key]
	}
	return value
}

// list returns the objects at a path.
func (o object) list(path ...string) []object {
	values, _ := o.at(path...).([]any)
	list := make([]object, len(values))
	for i, v := range values {
		list[i], _ = v.(object)
	}
	return list
}

// texts returns the strings at a path.
func (o object) texts(path ...string) []string {
	values, _ := o.at(path...).([]any)
	list := make([]string, len(values))
	for i, v := range values {
		list[i], _ = v.(string)
	}
	return list
}

// loadSettings loads the settings of a node from these sources. It fails on an error or a warning.
func loadSettings(t *testing.T, jetonYML string, environ []string) settings.Settings {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "jeton.yml"), []byte(jetonYML), 0o600); err != nil {
		t.Fatal(err)
	}
	s, warnings, err := settings.Load(dir, nil, environ)
	if err != nil || s.CheckMistakes() != nil || len(warnings) > 0 {
		t.Fatal(err, s.CheckMistakes(), warnings)
	}
	return s
}
