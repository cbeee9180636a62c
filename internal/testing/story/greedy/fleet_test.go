package greedy_test

import (
	"net/http"
	"net/url"

	"jeton/internal/fleet"
	"jeton/internal/lending"
)

func (p *player) largestReport(ports int) request {
	report := fleet.ProxyReport{
		Instance: unique(), Name: padded(1000), Services: map[string]string{},
		About: lending.About{Version: padded(1000), CAs: numbered(padded(64), 100), Problem: padded(1000)},
	}
	for range ports {
		report.Services[padded(100)+"/"+padded(100)] = fleet.NotAdmitted
	}
	return request{body: encode(report)}
}

// reportProxies reports more ports than a node keeps for a budget.
func reportProxies(p *player) {
	for range 6 {
		p.as(p.token).must(p.largestReport(fleet.MaxPorts))
	}
	var list fleet.List
	if decode(p.t, p.at(p.t, "GET /_jeton/fleet", p.member).must(request{}).Body, &list); list.Complete || len(list.Truncated) != 1 {
		p.t.Errorf("a list with %d instances does not say that it is truncated", len(list.Instances))
	}
}

// forgetsInVain names a proxy that is in contact, which costs as much as forgetting a lost one.
func forgetsInVain(p *player) {
	p.on("POST /_jeton/fleet/proxy/{namespace}/{name}").as(p.token).must(p.largestReport(1))
	var list fleet.List
	decode(p.t, p.on("GET /_jeton/fleet").must(request{}).Body, &list)
	id := list.Instances[0].ID
	if a := p.try(request{path: id, form: url.Values{"id": {id}, "sure": {"yes"}}}); a.Status != http.StatusConflict {
		p.t.Errorf("forgetting a proxy that is in contact gets %d: %s", a.Status, a.Body)
	}
}
