//go:build linux

package main

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"jeton/fsm"
	"jeton/httpapi/response"
	"jeton/model/keyfile"
	"jeton/model/service"
	"jeton/protect/lending"
)

const (
	mostRoles = 1000
	// The stored kinds compete for one budget. The rows of callers take their eighth, large services a
	// quarter, and imported keys the rest.
	largeServices = 7
	firstKeys     = 30_000 // enough for all loans
	manyCallers   = 40     // with a row for each rule
	hangingGuards = 12

	openService  = "shop/open"  // admits every account
	ruledService = "shop/ruled" // has the most rules
)

// greedyTeam stays within every limit, and reaches each.
type greedyTeam struct {
	team
	keys       []string // imported into one account
	heavy      team     // has the most roles
	large      team     // the account of the first large service
	open       *borrower
	ruled      *borrower
	ruledLoans []uint64
	loans      int
	sessions   []*borrower
}

func shopRoles(count int) (roles []string) {
	for i := range count {
		roles = append(roles, fmt.Sprintf("shop-%03d", i))
	}
	return roles
}

func isOverBudget(err error) bool {
	return err != nil && strings.Contains(err.Error(), "[namespace.budget]")
}

func (g *greedyTeam) preparations() []step {
	return []step{
		{"accounts, services and guards", g.settle},
		{"rows of callers", g.fillRows},
		{"services with 2,000 long paths", g.putLargeServices},
		{"keys in one account", func() error { return g.importKeys(firstKeys) }},
		{"access tokens", g.fillLogins},
		{"loans", g.fillLoans},
	}
}

func (g *greedyTeam) settle() (err error) {
	rules := map[string]service.Rule{}
	for i := range service.MaxRules {
		rules[fmt.Sprintf("rule-%03d", i)] = service.Rule{Accounts: []string{"*/*"}, Methods: []string{http.MethodGet}}
	}
	for i := range hangingGuards {
		name := fmt.Sprint("shop/hanging", i)
		_, created := g.newAccount(name)
		err = errors.Join(err, created, g.putService(name, admitting("shop/*")))
	}
	var errs [5]error
	_, errs[0] = g.newAccount("shop/keys")
	g.heavy, errs[1] = g.newAccount("shop/heavy", shopRoles(mostRoles)...)
	g.large, errs[2] = g.newAccount(largeService(0))
	g.open, errs[3] = g.guard(openService, admitting("*/*"))
	g.ruled, errs[4] = g.guard(ruledService, rules)
	return errors.Join(err, errors.Join(errs[:]...))
}

func (g *greedyTeam) fillRows() error {
	for i := range manyCallers {
		caller, err := g.newAccount(fmt.Sprint("shop/caller", i))
		if err != nil {
			return err
		}
		yes, err := g.ruled.borrow(caller)
		if err != nil {
			return err
		}
		g.ruledLoans = append(g.ruledLoans, yes.ID)
	}
	return g.reportEveryRule()
}

// reportEveryRule reports a use of each rule by each caller, and has the nodes replicate the counts.
func (g *greedyTeam) reportEveryRule() error {
	for loans := range slices.Chunk(g.ruledLoans, 20) {
		var uses [][3]uint64
		for _, loan := range loans {
			for rule := range uint64(service.MaxRules) {
				uses = append(uses, [3]uint64{loan, rule, 1})
			}
		}
		if err := errors.Join(g.ruled.report(uses), g.sending(http.MethodGet, "/_jeton/calls", nil)()); err != nil {
			return err
		}
	}
	return nil
}

func largeService(i int) string { return fmt.Sprint("shop/large", i) }

// largeRules fill a request's body with the segments of paths.
func largeRules() map[string]service.Rule {
	rule, version := service.Rule{Accounts: []string{"*/*"}}, rand.Text()
	for i := range 2000 {
		rule.Paths = append(rule.Paths, fmt.Sprint(strings.Repeat("/x", 230), "/", version, i))
	}
	rule.Paths = append(rule.Paths, "/")
	return map[string]service.Rule{"paths": rule}
}

func (g *greedyTeam) putLargeServices() error {
	for i := range largeServices {
		if err := g.putService(largeService(i), largeRules()); err != nil {
			return err
		}
	}
	return g.callLargeServices()
}

func (g *greedyTeam) callLargeServices() (err error) {
	for i := 0; i < largeServices && err == nil; i++ {
		_, err = g.large.check(largeService(i), "")
	}
	return err
}

func (g *greedyTeam) importKeys(count int) error {
	for range count / keyfile.MaxBatch {
		var values, keys []string
		for i := range keyfile.MaxBatch {
			values = append(values, rand.Text())
			keys = append(keys, fmt.Sprintf(`{"account":"shop/keys","name":"%s","sha256":"%x"}`, randomName(), sha256.Sum256([]byte(values[i]))))
		}
		if _, err := g.send(http.MethodPost, "/_security/service/_import", json.RawMessage(`{"keys":[`+strings.Join(keys, ",")+`]}`)); err != nil {
			return err
		}
		g.keys = append(g.keys, values...)
	}
	return nil
}

func (g *greedyTeam) importUntilRefused() error {
	if err := g.importKeys(1_000_000); !isOverBudget(err) {
		return fmt.Errorf("the budget has not ended the imports: %w", err)
	}
	return nil
}

// untilFull sends requests with each key in turn, over many connections, until one reports that there is no
// more room.
func (g *greedyTeam) untilFull(request func(key team) (full bool, err error)) error {
	var next atomic.Int64
	var over atomic.Bool
	return inParallel(32, func(int) error {
		for !over.Load() {
			i := int(next.Add(1))
			full, err := request(g.as(g.keys[i%len(g.keys)]))
			if i > 10*len(g.keys) {
				err = errors.New("no limit was reached")
			}
			if full || err != nil {
				over.Store(true)
				return err
			}
		}
		return nil
	})
}

func (g *greedyTeam) fillLogins() error {
	return g.untilFull(func(key team) (bool, error) {
		_, _, err := key.exchange(http.MethodPost, "/oauth2/token", []byte(clientCredentials), http.Header{"Content-Type": {"application/x-www-form-urlencoded"}})
		if isOverBudget(err) || err != nil && strings.Contains(err.Error(), "tokens, the limit") {
			return true, nil
		}
		return false, err
	})
}

func (g *greedyTeam) fillLoans() error {
	wide, err := g.newAccount("shop/wide", shopRoles(120)...)
	if err != nil {
		return err
	}
	if err := errors.Join(g.open.borrowMany(wide, 4000), g.open.borrowMany(g.heavy, 4000)); err != nil {
		return err
	}
	var loans, refusals atomic.Int64
	err = g.untilFull(func(key team) (bool, error) {
		yes, err := g.open.borrow(key)
		if yes.ID == 0 {
			return refusals.Add(1) > 1000, err // a lease can lapse for a moment
		}
		loans.Add(1)
		refusals.Store(0)
		return false, err
	})
	g.loans = 8000 + int(loans.Load())
	return err
}

// expensiveRequests are the candidates for the one that costs the nodes most. None needs room in the budget.
func (g *greedyTeam) expensiveRequests() []step {
	settings := must(json.Marshal(service.Service{Mode: service.Enforce, Allow: largeRules()}))
	plan := map[string][]response.Record{"changes": {{Kind: fsm.ServiceKind, Name: largeService(1), Body: settings}}}
	return []step{
		{"opens sessions with large terms", func() error {
			b := &borrower{team: g.large, service: largeService(0)}
			return errors.Join(b.open(), b.end())
		}},
		{"opens the most sessions", func() error {
			_, err := g.open.send(http.MethodPost, "/_jeton/service/"+openService+"/_lease", lending.Request{Name: strings.Repeat("<", 100)})
			if err != nil && strings.Contains(err.Error(), lending.ErrRefused.Error()) {
				return nil
			}
			return err
		}},
		{"replaces a large service", func() error {
			err := g.putService(largeService(1), largeRules())
			_, checked := g.large.check(largeService(1), "")
			return errors.Join(err, checked)
		}},
		{"plans a large service", g.sending(http.MethodPost, "/_jeton/config/_check", plan)},
		{"rechecks a large service", func() error {
			b := &borrower{team: g.large, service: largeService(0)}
			_, err := b.recheck(slices.Repeat([]lending.OpenRequest{{Method: http.MethodGet, Target: strings.Repeat("/x", 240)}}, 1500))
			return err
		}},
		{"reports uses of every rule", g.reportEveryRule},
		{"lists its callers", g.sending(http.MethodGet, "/_jeton/service/"+ruledService+"/_callers", nil)},
		{"lists its services", g.sending(http.MethodGet, "/_jeton/service", nil)},
		{"lists its keys", g.sending(http.MethodGet, "/_security/service/shop/keys/credential", nil)},
		{"changes 1,000 roles with loans", func() error { return g.describe(g.heavy, "shop/heavy", shopRoles(mostRoles)) }},
		{"changes the account of all keys", func() error { return g.describe(g.as(g.keys[0]), "shop/keys", []string{}) }},
	}
}

// describe takes loans for an account, and then changes its description.
func (g *greedyTeam) describe(caller team, account string, roles []string) error {
	if err := g.open.borrowMany(caller, 50); err != nil {
		return err
	}
	_, err := g.send(http.MethodPut, "/_security/service/"+account, accountSettings{roles, rand.Text()})
	return err
}
