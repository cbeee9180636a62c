package ops

import (
	"cmp"
	"context"
	"path"
	"slices"
	"sync"
	"time"

	"jeton/auth"
	"jeton/auth/budget"
	"jeton/auth/files"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/rolemapping"
	"jeton/model/service"
	"jeton/ops/finding"
	"jeton/protect"
	"jeton/store"
	"jeton/store/trusts"
)

// This file, with facts_*.go, collects the facts for findings at a node, for the console and for GET /_jeton/facts.
// It has no privileges of its own: each part comes from an operation that authorizes the caller.

// Gatherer collects the facts that one caller may see, for one request.
type Gatherer struct {
	Auth    *auth.Service
	Store   *store.Store
	Protect *protect.Service
	Ops     *Service
	Who     auth.Identity
	// FilesAge is how old the comparison of the nodes' files may be.
	FilesAge time.Duration
	// Scans, if set, shares the scan of the tokens with other requests.
	Scans *SharedScans
	// TakeTurn, if set, waits until the scan of all tokens may use a core.
	TakeTurn func(ctx context.Context, caller string) (done func(), err error)

	Facts finding.Facts
	// The responses behind some of the facts, which views also show.
	Nodes   NodesInfo
	Files   *files.FileComparison // nil if the files were not compared
	Budgets budget.Report
}

// ReadNodes adds the cluster's health, and the problems of its members.
func (g *Gatherer) ReadNodes(ctx context.Context) (err error) {
	if err := g.Ops.core.Authorize(ctx, g.Who, account.ActionHealth); err != nil {
		return err
	}
	g.Nodes, err = g.Ops.Nodes(ctx, g.Who)
	g.Facts.Status, g.Facts.Problems = g.Nodes.Health.Status, g.Nodes.Problems
	for _, n := range g.Nodes.Nodes {
		g.Facts.Nodes = append(g.Facts.Nodes, finding.Node{
			Name: n.Name, Answers: n.Answers, CertificateExpires: n.CertificateExpires, AuditEnabled: n.AuditEnabled, Provider: n.Provider,
		})
	}
	return err
}

// ReadRest adds all other parts. It reads them concurrently, because several parts wait for the nodes that are
// down. If a part fails, the facts say so in the words of explain.
func (g *Gatherer) ReadRest(ctx context.Context, explain func(error) string) {
	parts := []struct {
		name   finding.Part
		action string
		read   func(context.Context) error
	}{
		{finding.OfFiles, account.ActionNodesInfo, g.readFiles},
		{finding.OfServices, resource.Services.Actions().Get, g.ReadServices},
		{finding.OfBudgets, account.ActionGetServiceAccounts, g.readBudgets},
		{finding.OfTokens, account.ActionAllCredentials, g.readTokens},
		{finding.OfTrusts, account.ActionGetIssuers, g.readIssuers},
		{finding.OfTrusts, account.ActionGetTrusts, g.readTrusts},
		{finding.OfRoleMappings, account.ActionGetRoleMappings, g.readRoleMappings},
		{finding.OfPeople, account.ActionGetUser, g.readPeople},
	}
	var reading sync.WaitGroup
	errs := make([]error, len(parts))
	for i, part := range parts {
		switch {
		case g.Facts.Leaderless() && part.name != finding.OfFiles && part.name != finding.OfServices:
		case !g.Who.MayOn(part.action, ""):
			g.Facts.Forbidden = append(g.Facts.Forbidden, part.name)
		default:
			reading.Go(func() { errs[i] = part.read(ctx) })
		}
	}
	reading.Wait()
	g.Facts.Forbidden = slices.Compact(g.Facts.Forbidden)
	for i, err := range errs {
		if err != nil {
			g.Facts.Failed(parts[i].name, explain(err))
		}
	}
	if g.Files != nil {
		g.Facts.Problems = append(g.Facts.Problems, g.Files.Problems...)
	}
	for _, usage := range g.Budgets.Namespaces {
		g.Facts.Problems = append(g.Facts.Problems, usage.Problems...)
	}
}

func (g *Gatherer) readFiles(ctx context.Context) error {
	files, err := g.Auth.CompareFiles(ctx, g.Who, "", g.FilesAge)
	if err == nil {
		g.Files = &files
	}
	for _, e := range files.SharedNames {
		g.Facts.SharedNames.Add(finding.SharedName{Account: path.Dir(e.Name), Name: path.Base(e.Name), Nodes: slices.Concat(e.Groups...)})
	}
	return err
}

// ReadServices adds the services and their activity. Without a leader, only the guards can be read.
func (g *Gatherer) ReadServices(ctx context.Context) (err error) {
	if g.Facts.Leaderless() {
		g.Facts.Guards, err = g.Protect.ListGuards(ctx, g.Who)
		return err
	}
	_, records, err := g.Store.Records.RecordsSeq(ctx, g.Who, resource.Services, nil)
	if err != nil {
		return err
	}
	for record := range records {
		g.Facts.Services = append(g.Facts.Services, finding.ServiceOf(record.Name, *record.Settings.(*service.Service)))
	}
	return g.ReadActivity(ctx)
}

// ReadActivity adds the guards and the fleet, and the calls if the facts have a service.
func (g *Gatherer) ReadActivity(ctx context.Context) error {
	var asking sync.WaitGroup
	var callsErr, guardsErr, fleetErr error
	if len(g.Facts.Services) == 1 {
		asking.Go(func() { g.Facts.Calls, callsErr = g.Protect.CallSummaryOf(ctx, g.Who, g.Facts.Services[0].Name) })
	} else if g.Facts.Services != nil {
		asking.Go(func() { g.Facts.Calls, callsErr = g.Protect.CallSummary(ctx, g.Who) })
	}
	asking.Go(func() { g.Facts.Guards, guardsErr = g.Protect.ListGuards(ctx, g.Who) })
	asking.Go(func() { g.Facts.Fleet, fleetErr = g.Protect.ListFleet(ctx, g.Who) })
	asking.Wait()
	return cmp.Or(callsErr, guardsErr, fleetErr)
}

func (g *Gatherer) readBudgets(ctx context.Context) (err error) {
	if g.Budgets, err = g.Auth.Budgets(ctx, g.Who); !g.Budgets.Enforced {
		g.Facts.UnenforcedBudget = g.Budgets.Budget
	}
	return err
}

func (g *Gatherer) readTokens(ctx context.Context) error {
	if g.TakeTurn != nil {
		if _, err := g.Ops.core.Fresh(ctx); err != nil { // so that the turn is not spent waiting for a leader
			return err
		}
		done, err := g.TakeTurn(ctx, g.Who.Username)
		if err != nil {
			return err
		}
		defer done()
	}
	scan, err := g.Store.Tokens.ScanTokens(ctx, g.Who)
	if err != nil {
		return err
	}
	g.Facts.Tokens = g.Scans.summarize(ctx, scan, g.Ops.core.Now())
	return ctx.Err()
}

func (g *Gatherer) readIssuers(ctx context.Context) (err error) {
	g.Facts.Issuers, err = g.Store.Trusts.Issuers(ctx, g.Who, trusts.IssuerFilter{})
	return err
}

func (g *Gatherer) readTrusts(ctx context.Context) error {
	unused, err := g.Store.Trusts.Trusts(ctx, g.Who, trusts.TrustFilter{UnusedFor: finding.UnusedFor})
	if err != nil {
		return err
	}
	g.Facts.UnusedTrusts = len(unused)
	exposed, err := g.Store.Trusts.Trusts(ctx, g.Who, trusts.TrustFilter{Exposed: true})
	for _, t := range exposed {
		g.Facts.ExposedTrusts = append(g.Facts.ExposedTrusts, t.Account+"/"+t.Name)
	}
	return err
}

func (g *Gatherer) readRoleMappings(ctx context.Context) error {
	mappings, err := g.Store.Records.Records(ctx, g.Who, resource.RoleMappings, nil)
	for _, m := range mappings {
		g.Facts.AddRoleMapping(m.Name, m.Settings.(*rolemapping.Mapping))
	}
	return err
}

func (g *Gatherer) readPeople(ctx context.Context) error {
	people, err := g.Store.SSO.DisabledAtEarlierProvider(ctx, g.Who)
	for _, p := range people {
		g.Facts.DisabledEarlier = append(g.Facts.DisabledEarlier, p.Username)
	}
	return err
}
