package node

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/fsm"
)

// The series of second holders are bounded, and one namespace cannot take all of them.
const maxSecondHolders, maxSecondHoldersOfNamespace = 200, 10

var secondHolderDesc = prometheus.NewDesc("jeton_service_token_second_holder",
	"1 for a renewable token that two holders have tried to renew, until it is rotated or revoked. They are found once a minute.",
	[]string{"token", "renewed_from", "refused_from"}, nil)

// findSecondHolders reads every token, so the upkeep calls it and a scrape does not.
func findSecondHolders(state *fsm.State, now time.Time) (series []prometheus.Metric) {
	found := map[string]int{} // by namespace
	for t := range state.AllServiceTokens() {
		if t.Renewal == nil || t.Renewal.SecondHolder.At == 0 || t.Expires <= now.UnixMilli() {
			continue
		}
		namespace, _, _ := strings.Cut(t.Account, "/")
		if found[namespace]++; found[namespace] <= maxSecondHoldersOfNamespace && len(series) < maxSecondHolders {
			report := t.Renewal.SecondHolder
			series = append(series, prometheus.MustNewConstMetric(secondHolderDesc, prometheus.GaugeValue, 1, t.Account+"/"+t.Name, report.RenewedFrom, report.RefusedFrom))
		}
	}
	return series
}
