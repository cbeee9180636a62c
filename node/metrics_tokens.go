package node

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/fsm"
	"jeton/model/account"
	"jeton/ops/finding"
	"jeton/store/tokens"
)

// inUseFor is how long a token counts as in use after its last use. It covers a monthly job.
const inUseFor = 32 * 24 * time.Hour

// expiringTokens counts the service tokens that are in use and expire within each time.
type expiringTokens struct {
	day, week, month int
	rotationDue      int
	// oldValues counts the tokens whose old value is in use, by the end of the grace period.
	oldValues struct{ day, week, month int }
}

// scanTokens reads every token, so the upkeep calls it and a scrape does not.
func scanTokens(state *fsm.State, now time.Time) (expiring expiringTokens, holders secondHolders, unrenewed unrenewedTokens) {
	holders.found, unrenewed.series = map[string]int{}, namespaceSeries{}
	for t := range state.AllServiceTokens() {
		expiring.add(state, &t, now)
		holders.add(&t, now)
		unrenewed.add(state, &t, now)
	}
	return expiring, holders, unrenewed
}

func (n *expiringTokens) add(state *fsm.State, t *fsm.ServiceToken, now time.Time) {
	const day = 24 * time.Hour
	count := func(principal string, expires int64, inDay, inWeek, inMonth *int) {
		left := time.UnixMilli(expires).Sub(now)
		if left > 30*day || !accountWorks(state, principal) {
			return
		}
		*inMonth++
		if left <= 7*day {
			*inWeek++
		}
		if left <= day {
			*inDay++
		}
	}
	usedSince := now.Add(-inUseFor).UnixMilli()
	if t.Expires > now.UnixMilli() && t.LastUsed >= usedSince && !state.RenewsInTime(t, now.UnixMilli()) { // 0 is never
		count(t.Account, t.Expires, &n.day, &n.week, &n.month)
		renewable := t.Renewal != nil
		facts := finding.Token{Created: t.Created, LastUsed: t.LastUsed, Expires: t.Expires, Renewable: renewable, RenewalOverdue: renewable}
		if facts.RotationDue(now) && accountWorks(state, t.Account) {
			n.rotationDue++
		}
	}
	if tokens.OldValueInUse(t, now) {
		count(t.Account, t.Previous.Until, &n.oldValues.day, &n.oldValues.week, &n.oldValues.month)
	}
}

func (n *Node) rotationDueGauge() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "jeton_service_tokens_rotation_due",
		Help: "Service tokens that are in use, expire within 7 days, and are in the last quarter of their lifetime. They are counted once a minute.",
	}, func() float64 {
		if counted := n.adapter.expiring.Load(); counted != nil {
			return float64(counted.rotationDue)
		}
		return 0
	})
}

func accountWorks(state *fsm.State, principal string) bool {
	if a, ok := state.ServiceAccount(principal); ok {
		return !a.Disabled
	}
	return strings.HasPrefix(principal, account.ReservedNamespace+"/")
}
