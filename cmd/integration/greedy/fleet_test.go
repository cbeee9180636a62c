package greedy_test

import (
	"net/url"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/story"
	"jeton/protect/fleet"
	"jeton/protect/lending"
)

func (p *player) largestReport(ports int) request {
	report := fleet.ProxyReport{
		Instance: unique(), Name: padded(1000), Services: map[string]string{},
		About: lending.About{Version: padded(1000), CAs: numbered(padded(64), 100), Problem: padded(1000), Listen: padded(1000), Failures: map[string]lending.Failure{}},
	}
	for range ports {
		service := padded(100) + "/" + padded(100)
		report.Services[service], report.About.Failures[service] = fleet.NotAdmitted, lending.Failure{Cause: padded(100)}
	}
	return request{body: encode(report)}
}

// reportProxies reports more ports than a node keeps for a budget.
func reportProxies(p *player) {
	for range 6 {
		p.as(p.token).must(p.largestReport(fleet.MaxPorts))
	}
	var list fleet.List
	if story.Decode(p.t, p.at(p.t, "GET /_jeton/fleet", p.member).must(request{}).Body, &list); list.Complete || len(list.Truncated) != 1 {
		p.t.Errorf("a list with %d instances does not say that it is truncated", len(list.Instances))
	}
}

// forgetGuards has guards vanish with their outage time, and declares each of them dead.
func forgetGuards(p *player) {
	p.on("PUT " + servicePath).must(request{body: `{"outage":"24h"}`})
	guard := p.on("POST " + servicePath + "/_lease").as(p.token)
	for range 50 {
		guard.must(request{body: encode(lending.Request{Name: padded(1000), Level: fsm.Level})})
	}
	time.Sleep(time.Minute)
	var list fleet.List
	story.Decode(p.t, p.on("GET /_jeton/fleet").must(request{}).Body, &list)
	for _, i := range list.Instances {
		r := request{path: i.ID}
		if strings.Contains(p.route, "/_console") {
			r.form = url.Values{"id": {i.ID}, "sure": {"yes"}}
		}
		p.must(r)
	}
}
