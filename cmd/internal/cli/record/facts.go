package record

import (
	"context"
	"sync"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/finding"
	"jeton/internal/fleet"
	"jeton/internal/remedy"
	"jeton/internal/resource"
	"jeton/internal/rolemapping"
	"jeton/security/service"
	"jeton/security/trust"
)

// ReadFacts adds the records that findings depend on, and the activity of the services.
func ReadFacts(ctx context.Context, c *cli.Client, facts *finding.Facts) {
	if facts.Cluster.Leaderless() {
		noteFailure(facts, finding.OfGuards, readGuards(ctx, c, &facts.Guards))
		return
	}
	noteFailure(facts, finding.OfServices, each(ctx, c, resource.Services, jetonclient.Filter{}, func(s shown[service.Service]) error {
		facts.Services = append(facts.Services, finding.ServiceOf(s.Name, s.value))
		return nil
	}))
	readActivity(ctx, c, facts)
	noteFailure(facts, finding.OfTrusts, readTrusts(ctx, c, facts))

	facts.RoleMappings = map[string]*rolemapping.Mapping{}
	noteFailure(facts, finding.OfRoleMappings, each(ctx, c, resource.RoleMappings, jetonclient.Filter{}, func(s shown[rolemapping.Mapping]) error {
		facts.RoleMappings[s.Name] = &s.value
		return nil
	}))
	budgets, err := c.API.Budgets(ctx)
	if noteFailure(facts, finding.OfBudgets, c.Explained(err)); err == nil {
		facts.Budgets = budgetFacts(budgets)
	}
	noteFailure(facts, finding.OfPeople, cli.Each(ctx, c, c.API.DisabledAtEarlierProvider, func(p jetonclient.Person) error {
		facts.DisabledEarlier = append(facts.DisabledEarlier, p.Username)
		return nil
	}))
}

func noteFailure(facts *finding.Facts, part finding.Part, err error) {
	if err := unlessUnavailable(err); err != nil {
		facts.Failed(part, err.Error())
	}
}

// readActivity adds the calls, the guards and the fleet. It sends the requests together, because each request waits
// for the nodes that are down.
func readActivity(ctx context.Context, c *cli.Client, facts *finding.Facts) {
	var asking sync.WaitGroup
	var callsErr, guardsErr, fleetErr error
	if facts.Services != nil {
		asking.Go(func() { callsErr = readCalls(ctx, c, &facts.Calls) })
	}
	asking.Go(func() { guardsErr = readGuards(ctx, c, &facts.Guards) })
	asking.Go(func() { fleetErr = readFleet(ctx, c, &facts.Fleet) })
	asking.Wait()
	noteFailure(facts, finding.OfServices, callsErr)
	noteFailure(facts, finding.OfGuards, guardsErr)
	noteFailure(facts, finding.OfGuards, fleetErr)
}

func readCalls(ctx context.Context, c *cli.Client, into *service.Summary) error {
	summary, err := c.API.CallSummary(ctx)
	into.Coverage = coverageOf(summary.Coverage)
	for _, t := range summary.Services {
		into.Services = append(into.Services, service.Traffic{Service: t.Service, Mode: t.Mode, Refused: t.Refused, LastSeen: cli.UnixMilli(t.LastSeen)})
	}
	if summary.Refusals != nil {
		into.Refusals = []service.Refusal{}
	}
	for _, r := range summary.Refusals {
		into.Refusals = append(into.Refusals, service.Refusal(r))
	}
	return c.Explained(err)
}

// readGuards leaves the list nil if the node does not report guards.
func readGuards(ctx context.Context, c *cli.Client, into *service.Guards) error {
	all, err := c.API.Guards(ctx)
	if err != nil {
		return c.Explained(err)
	}
	*into = service.Guards{Complete: all.Complete, MissingNodes: all.MissingNodes, Guards: []service.Guard{}}
	for _, g := range all.Guards {
		into.Guards = append(into.Guards, service.Guard{
			Service: g.Service, Name: g.Name, Node: g.Node, Address: g.Address, Since: cli.UnixMilli(g.Since),
			HasLease: g.HasLease, SuspendedUntil: cli.UnixMilli(g.SuspendedUntil), CachedCredentials: g.CachedCredentials,
		})
	}
	for _, o := range all.Outages {
		into.Outages = append(into.Outages, service.Outage{
			Service: o.Service, Length: o.Length.Milliseconds(), NodeUntil: cli.UnixMilli(o.NodeUntil), GuardUntil: cli.UnixMilli(o.GuardUntil), NoEffect: o.NoEffect,
		})
	}
	return nil
}

func readFleet(ctx context.Context, c *cli.Client, into *fleet.List) error {
	list, err := c.API.Fleet(ctx)
	into.MissingNodes, into.Warned = list.MissingNodes, list.Warned
	for _, i := range list.Instances {
		into.Instances = append(into.Instances, fleet.Instance(i))
	}
	for _, f := range list.Findings {
		into.Findings = append(into.Findings, fleet.Finding{Title: f.Title, Service: f.Service, Text: f.Text, Remedy: remedy.Command(f.Remedy), Note: f.Note})
	}
	return c.Explained(err)
}

func readTrusts(ctx context.Context, c *cli.Client, facts *finding.Facts) error {
	err := each(ctx, c, resource.Issuers, jetonclient.Filter{}, func(s shown[trust.IssuerInfo]) error {
		facts.Issuers = append(facts.Issuers, s.value)
		return nil
	})
	if err != nil || facts.Issuers == nil {
		return err
	}
	unused := jetonclient.Filter{Parameters: map[string]string{"unused_for": finding.UnusedText}}
	return each(ctx, c, resource.Trusts, unused, func(shown[struct{}]) error { facts.UnusedTrusts++; return nil })
}
