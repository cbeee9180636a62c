package server

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"jeton/cmd/internal/cli"
	"jeton/node"
	"jeton/node/settings"
)

// devJoinHeader starts the jeton.yml of a further node, which the user runs with 'jeton start'.
const devJoinHeader = "# For the join command of 'jeton dev', which rewrites this file until the node has joined.\n"

func isFurtherNode(dir string, i int) bool {
	text, err := os.ReadFile(devSettings(dir, i))
	return err == nil && strings.HasPrefix(string(text), devJoinHeader)
}

// devExists reports whether node i is part of the cluster in dir. A further node counts once it
// has joined, because from then on the majority may need it.
func devExists(dir string, i int) bool {
	if isFurtherNode(dir, i) {
		return node.BelongsToCluster(filepath.Join(devHome(dir, i), "data"))
	}
	return cli.Exists(devSettings(dir, i))
}

// prepareJoin writes the config directory of the next node, and returns the command that joins it.
func prepareJoin(plan []devNode, o devOptions, sh devShell) (string, error) {
	first := plan[0]
	i, err := devCount(first.clusterDir(), 0)
	if err != nil {
		return "", err
	}
	var reserved reservedPorts
	defer reserved.release()
	httpPort, err := reserved.takeOrAny(o.http, i, first.settings.HTTPPort)
	if err != nil {
		return "", err
	}
	transportPort, err := reserved.takeOrAny(o.transport, i, first.settings.TransportPort)
	if err != nil {
		return "", err
	}
	shared, err := sharedSettings(first.configDir)
	if err != nil {
		return "", err
	}
	file := devSettings(first.clusterDir(), i)
	own := ownSettings(devHome(first.clusterDir(), i), httpPort, transportPort)
	if err := writeDevSettings(file, devJoinHeader+own+shared); err != nil {
		return "", err
	}
	// The pipe keeps the join token out of the terminal, the shell's history and the process list.
	command := "jeton node join-token | jeton start --join-file - --config " + sh.quote(filepath.Dir(file))
	// -E is for this run only, so it stays out of the file. The join token replaces the join
	// secret, which must not be printed, and the list of initial nodes is invalid without it.
	for _, s := range o.settings {
		if name, _, _ := strings.Cut(s, "="); name != "cluster.join_secret" && name != "cluster.initial_master_nodes" {
			command += " -E " + sh.quote(s)
		}
	}
	return command, nil
}

// sharedSettings returns a node's jeton.yml, which the user may have edited, without the lines
// that differ from node to node.
func sharedSettings(configDir string) (string, error) {
	text, err := os.ReadFile(filepath.Join(configDir, "jeton.yml"))
	if err != nil {
		return "", err
	}
	lines := slices.DeleteFunc(slices.Collect(strings.Lines(string(text))), func(line string) bool {
		return slices.ContainsFunc(devOwnSettings, func(own devOwnSetting) bool { return strings.HasPrefix(line, own.name+":") })
	})
	s, _, err := settings.Read(configDir, nil, nil)
	if s.TokenEnabled == nil { // from a release without the token service
		lines = slices.Insert(lines, 0, devTokenServiceOn)
	}
	return strings.Join(lines, ""), err
}

// takeOrAny reserves the port that is i after that of node0, or any port if that one is in use.
// A node that may never start is no reason to fail.
func (h *reservedPorts) takeOrAny(d devPorts, i, node0 int) (int, error) {
	anyPort := devPorts{flag: d.flag}
	if d.first != 0 {
		if port, err := h.take(anyPort, i, node0+i); err == nil {
			return port, nil
		}
	}
	return h.take(anyPort, i, 0)
}
