package auth

import (
	"context"
	"sync"
	"time"

	"jeton/auth/budget"
	"jeton/auth/files"
	"jeton/fsm"
	"jeton/model/account"
)

// cachedBudgets is the table of budgets for one version of the roles.
type cachedBudgets struct {
	table      *budget.Table
	replicated fsm.RolesVersion
	file       *files.Roles
}

// Budgets returns the table for the delegations of all roles that this node knows.
func (d *Directory) Budgets(state *fsm.State) *budget.Table {
	file := d.fileRoles.Current()
	if c := d.budgetCache.Load(); c != nil && c.replicated == state.RolesVersion() && c.file == file {
		return c.table
	}
	var patterns []string
	add := func(role *account.Descriptor, ok bool) {
		if ok {
			delegation, _ := role.Delegation()
			patterns = append(patterns, delegation.Names...)
		}
	}
	for r := range state.Roles() {
		add(d.roles.Descriptor(state, r))
	}
	for _, name := range file.Names() {
		add(file.Lookup(name))
	}
	c := &cachedBudgets{budget.NewTable(patterns), state.RolesVersion(), file}
	d.budgetCache.Store(c)
	return c.table
}

// cachedLapsed is the latest result of LapsedTokens.
type cachedLapsed struct {
	mu     sync.Mutex
	lapsed budget.Lapsed
	table  *budget.Table
	at     time.Time
}

// LapsedTokens returns the OAuth tokens that count against no limit of logins. Finding them reads all tokens, so
// the result is up to a second old. For that second after a purge, the purged tokens leave room twice.
func (d *Directory) LapsedTokens(state *fsm.State) budget.Lapsed {
	c, table := &d.lapsedCache, d.Budgets(state)
	c.mu.Lock()
	defer c.mu.Unlock()
	if now := d.now(); c.table != table || now.Sub(c.at).Abs() >= time.Second {
		c.lapsed, c.table, c.at = table.Lapsed(state, RealmServiceAccount.Name, now), table, now
	}
	return c.lapsed
}

// BoundedChange returns what only a delegation lets the caller change. An administrator's change has no
// owners, so no budget bounds it.
func BoundedChange(who Identity, claims ...Claim) (change budget.Change) {
	change.Reduces = true
	for _, c := range claims {
		if c.Action == account.TokenAction("", account.ActionRotateServiceToken) && !c.Enrolls {
			continue // a leaked token must always be replaceable, and rotations add at most two names to it
		}
		if !who.May(c.Action) && who.MayOn(c.Action, "") && len(c.Accounts) > 0 {
			change.Owners, change.Reduces = append(change.Owners, c.Accounts...), change.Reduces && (c.Reduces || c.Enrolls)
		}
	}
	return change
}

// CheckBudget returns an *ArgumentError if the change from one state to the other passes a budget.
func (d *Directory) CheckBudget(before, after *fsm.State, change budget.Change) error {
	if err := d.Budgets(before).Check(before, after, change); err != nil {
		return &ArgumentError{err.Error()}
	}
	return nil
}

// WarnAboutBudget adds a warning to the request's report if the change adds to a budget that is nearly used up.
func (d *Directory) WarnAboutBudget(ctx context.Context, before, after *fsm.State, change budget.Change) {
	if change.Owners == nil {
		return
	}
	if warning := d.Budgets(after).Warning(before, after, change); warning != "" {
		ReportOf(ctx).warn(warning)
	}
}

// Budgets says how much of their budgets the namespaces use in which the caller may see an account or a service.
func (s *Service) Budgets(ctx context.Context, who Identity) (budget.Report, error) {
	visible, err := s.core.AuthorizeList(ctx, who, account.ActionGetServiceAccounts)
	if err != nil {
		return budget.Report{}, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return budget.Report{}, err
	}
	return s.core.Directory.Budgets(state).Report(state, s.core.Directory.LapsedTokens(state), visible.Has), nil
}

// LocalBudgets reports all budgets by this node's state, which may be outdated. It is for the node's metrics.
func (s *Core) LocalBudgets() budget.Report {
	state := s.State.Current()
	return s.Directory.Budgets(state).Report(state, s.Directory.LapsedTokens(state), Visible{All: true}.Has)
}

// BudgetOf returns the name of the budget that an account or a service belongs to.
func (s *Core) BudgetOf(state *fsm.State, name string) string {
	return s.Directory.Budgets(state).Of(name).Name
}

// TeamOf names those with whom a caller shares an overloaded node's time: the budget of a service account, or else
// the user alone.
func (s *Service) TeamOf(who Identity) string {
	if !who.ServiceAccount {
		return "user " + who.Username
	}
	return s.core.BudgetOf(s.core.State.Current(), who.Username)
}
