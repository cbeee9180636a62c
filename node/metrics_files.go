package node

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/auth/files"
)

var (
	fileInvalidDesc    = prometheus.NewDesc("jeton_file_invalid", "1 while this file has an invalid line or cannot be read, else 0.", []string{"file"}, nil)
	restartBlockedDesc = prometheus.NewDesc("jeton_restart_blocked", "1 while this node lacks a file permission that its next start needs, else 0.", nil, nil)
)

// fileMetrics reads no file, so that a hanging disk delays no scrape.
func (n *Node) fileMetrics() []prometheus.Metric {
	invalid := map[string]bool{
		"service_tokens": n.files.Invalid().Exist() || n.files.Unreadable(),
		"roles.yml":      n.roles.Invalid().Exist() || n.roles.Unreadable(),
	}
	for _, file := range []string{files.UsersFile, files.UsersRolesFile} {
		invalid[file] = n.users.Invalid(file).Exist() || slices.Contains(n.users.Unreadable(), file)
	}
	all := []prometheus.Metric{prometheus.MustNewConstMetric(restartBlockedDesc, prometheus.GaugeValue, oneIf(n.findings.restartBlocked.Load() != nil))}
	for file, is := range invalid {
		all = append(all, prometheus.MustNewConstMetric(fileInvalidDesc, prometheus.GaugeValue, oneIf(is), file))
	}
	return all
}
