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

// secondHolders has the series of secondHolderDesc.
type secondHolders struct {
	series []prometheus.Metric
	found  map[string]int // by namespace
}

func (h *secondHolders) add(t *fsm.ServiceToken, now time.Time) {
	if t.Renewal == nil || t.Renewal.SecondHolder.At == 0 || t.Expires <= now.UnixMilli() {
		return
	}
	namespace, _, _ := strings.Cut(t.Account, "/")
	if h.found[namespace]++; h.found[namespace] <= maxSecondHoldersOfNamespace && len(h.series) < maxSecondHolders {
		report := t.Renewal.SecondHolder
		h.series = append(h.series, prometheus.MustNewConstMetric(secondHolderDesc, prometheus.GaugeValue, 1, t.Account+"/"+t.Name, report.RenewedFrom, report.RefusedFrom))
	}
}
