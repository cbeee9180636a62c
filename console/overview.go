package console

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"jeton/admin"
	"jeton/internal/shell"
	"jeton/security"
	"jeton/security/account"
)

// overviewData is the data of the page overview. Nodes is nil if the caller may not see them.
type overviewData struct {
	Health    admin.Health
	Nodes     []admin.Node
	Attention []attention
	Rates     *rates
}

// attention is something to look at, with the command or the page that helps.
type attention struct {
	Text    string
	Command string
	Link    string // below /_console/
	Button  string
}

func (c *console) overview(r *request) (view, error) {
	var data overviewData
	if r.may(account.ActionNodesInfo, "") && r.may(account.ActionHealth, "") {
		// At the same time, so that the members are asked once.
		var asking sync.WaitGroup
		var healthErr error
		asking.Go(func() { data.Health, healthErr = c.Admin.Health(r.Context(), r.who) })
		info, err := c.Admin.Nodes(r.Context(), r.who)
		asking.Wait()
		if err = errors.Join(err, healthErr); err != nil {
			return view{}, err
		}
		data.Nodes = info.Nodes
		data.Attention = aboutNodes(data.Health, info.Nodes, c.Now())
	}
	if r.may(account.ActionMetrics, "") {
		data.Rates = c.Rates.last(c.Now())
	}
	if r.may(account.ActionAllCredentials, "") {
		found, err := c.aboutTokens(r)
		if err != nil { // the nodes matter more
			_, text := c.explain(r.Context(), err)
			found = []attention{{Text: "The tokens were not checked. " + text}}
		}
		data.Attention = append(data.Attention, found...)
	}
	return view{"overview", "Overview", data}, nil
}

func aboutNodes(health admin.Health, nodes []admin.Node, now time.Time) (list []attention) {
	for _, n := range nodes {
		a := attention{}
		switch n.State {
		case admin.StateSilent:
			a = attention{Text: n.Name + " does not answer. Start it again. If it will not come back, remove it:", Command: shell.Command("jeton node remove", n.Name)}
		case admin.StateUncallable:
			a.Text = n.Name + " runs, but other nodes cannot connect to it at " + n.TransportAddress + ". Check its settings transport.publish_host and transport.port."
		case admin.StateUnwell:
			a.Text = n.Name + " answers, but the leader reports that it is unhealthy. Look at its log."
		}
		if a.Text != "" {
			list = append(list, a)
		}
		if expires := time.UnixMilli(n.CertificateExpires); n.CertificateExpires != 0 && expires.Sub(now) < soon {
			list = append(list, attention{Text: "The certificate of " + n.Name + " expires " + distance(now, expires) + ". Nodes renew their certificates themselves: its log says why it could not."})
		}
	}
	switch {
	case health.Status != "green" && len(list) == 0:
		list = append(list, attention{Text: sentence(fmt.Errorf("%s", health.Reason))})
	case len(nodes) == 1:
		list = append(list, attention{Text: "The cluster has one node only, and stops with it. Two more make it survive the loss of one. This makes a token with which a node can join:", Command: "jeton node join-token"})
	}
	return list
}

func (c *console) aboutTokens(r *request) (list []attention, err error) {
	for _, kind := range []struct {
		security.TokenSearch
		one, many, show string
	}{
		{security.TokenSearch{ExpiresWithin: soon}, "expires within 7 days", "expire within 7 days", "expiring-7"},
		{security.TokenSearch{UnusedFor: 90 * day}, "was not used for 90 days", "were not used for 90 days", "unused-90"},
	} {
		found, err := c.Security.SearchTokens(r.Context(), r.who, kind.TokenSearch)
		if err != nil {
			return nil, err
		}
		what := kind.many
		if found.Total == 1 {
			what = kind.one
		}
		if found.Total > 0 {
			list = append(list, attention{Text: count(found.Total, "token") + " " + what + ".", Link: "tokens?show=" + kind.show, Button: "Review"})
		}
	}
	return list, nil
}

// Rates counts the authentications at this node in the last minutes.
type Rates struct {
	mu    sync.Mutex
	slots [slotCount]slot // a ring
}

const (
	slotTime  = 5 * time.Second
	slotCount = 60
)

type slot struct {
	number            int64 // time divided by slotTime
	accepted, refused int
}

// Note counts an authentication.
func (r *Rates) Note(now time.Time, accepted bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	number := now.UnixNano() / int64(slotTime)
	s := &r.slots[number%slotCount]
	if s.number != number {
		*s = slot{number: number}
	}
	if accepted {
		s.accepted++
	} else {
		s.refused++
	}
}

// rates are numbers per second, the oldest first. The present slot, which is not complete, is left out.
type rates struct{ Accepted, Refused series }

type series []float64

func (r *Rates) last(now time.Time) *rates {
	r.mu.Lock()
	defer r.mu.Unlock()
	present := now.UnixNano() / int64(slotTime)
	var all rates
	for number := present - slotCount + 1; number < present; number++ {
		s := r.slots[number%slotCount]
		if s.number != number {
			s = slot{}
		}
		all.Accepted = append(all.Accepted, float64(s.accepted)/slotTime.Seconds())
		all.Refused = append(all.Refused, float64(s.refused)/slotTime.Seconds())
	}
	return &all
}

// Now is the mean of the last half minute, so that it does not flicker.
func (s series) Now() string { return rate(s[len(s)-6:].mean()) }

// Max is the highest value.
func (s series) Max() string { return rate(slices.Max(s)) }

func (s series) mean() float64 {
	sum := 0.0
	for _, v := range s {
		sum += v
	}
	return sum / float64(len(s))
}

func rate(perSecond float64) string {
	switch {
	case perSecond >= 100 || perSecond == 0:
		return fmt.Sprintf("%.0f", perSecond)
	case perSecond < 0.1:
		return "<0.1"
	}
	return fmt.Sprintf("%.1f", perSecond)
}

// Bars are the heights of the values, from 0 to 32.
func (s series) Bars() []float64 {
	bars, top := make([]float64, len(s)), max(slices.Max(s), 1)
	for i, v := range s {
		bars[i] = 32 * v / top
	}
	return bars
}
