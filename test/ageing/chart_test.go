//go:build linux

package ageing

import (
	"fmt"
	"testing"

	"go.yaml.in/yaml/v3"

	"jeton/internal/testing/testkit"
)

// chart has the defaults of the Helm chart.
type chart struct {
	settings    string // jeton.yml
	volume      size
	backupsKept int
}

func readChart(t *testing.T) chart {
	var configMap struct{ Data map[string]string }
	must(t, yaml.Unmarshal([]byte(testkit.ReadFile(t, "../../packaging/kubernetes/configmap.yaml")), &configMap))
	var values struct {
		Storage struct{ Size string }
		Backup  struct{ Keep int }
	}
	must(t, yaml.Unmarshal([]byte(testkit.ReadFile(t, "../../packaging/helm/jeton/values.yaml")), &values))
	var gibibytes size
	_, err := fmt.Sscanf(values.Storage.Size, "%dGi", &gibibytes)
	must(t, err)
	return chart{settings: configMap.Data["jeton.yml"], volume: gibibytes << 30, backupsKept: values.Backup.Keep}
}
