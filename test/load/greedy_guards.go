//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"jeton/fsm"
	"jeton/model/service"
	"jeton/protect/lending"
)

// claimCalls returns how many calls of a caller a guard can report by a loan for the caller's basis.
func (g *greedyTeam) claimCalls(caller team) (claimed int64, err error) {
	g.endSessions() // their loans have used up the namespace's share
	if err := g.open.open(); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, g.open.end()) }()
	if err := g.open.awaitLease(); err != nil {
		return 0, err
	}
	yes, err := g.open.borrow(caller)
	if err != nil {
		return 0, err
	}
	answer, err := g.open.recheck([]lending.OpenRequest{{Basis: yes.Basis, Method: http.MethodGet, Target: "/"}})
	if err != nil {
		return 0, err
	}
	if again := answer.Requests[0]; again == nil || again.ID == 0 {
		return 0, errors.New("the guard gets no loan for the basis")
	}
	count := func() (total int64) {
		all, failed := receive[service.Callers](g.team, http.MethodGet, "/_jeton/service/"+openService+"/_callers", nil)
		err = errors.Join(err, failed)
		for _, c := range all.Callers {
			total += c.Count
		}
		return total
	}
	before := count()
	reported := g.open.report([][3]uint64{{answer.Requests[0].ID, 0, 1 << 32}})
	claimed = count() - before
	return claimed, errors.Join(err, reported)
}

// hangUntilSuspended lets all guards hang during one revocation, and then one after another. It returns how
// many revocations they have delayed.
func (g *greedyTeam) hangUntilSuspended() (delayed int, err error) {
	for turn := range hangingGuards {
		victim, err := g.newToken("shop/caller0", "victim")
		if err != nil {
			return delayed, err
		}
		hanging := []int{turn}
		for i := 1; turn == 0 && i < hangingGuards; i++ {
			hanging = append(hanging, i)
		}
		for _, i := range hanging {
			if leased, err := g.hang(fmt.Sprint("shop/hanging", i), victim); !leased || err != nil {
				return delayed, err
			}
		}
		if _, err := g.send(http.MethodDelete, pathOfToken("shop/caller0", "victim"), nil); err != nil {
			return delayed, err
		}
		if delayed++; turn == 0 {
			time.Sleep(10 * time.Second) // the first suspension of these services
		}
	}
	return delayed, nil
}

// hang lets a new guard of the service take a lease and a loan, and never answer again.
func (g *greedyTeam) hang(name string, caller team) (leased bool, err error) {
	own, err := g.newToken(name, randomName())
	if err != nil {
		return false, err
	}
	b := &borrower{team: own, service: name}
	if err := b.open(); err != nil {
		return false, err
	}
	response, err := b.renew(lending.Request{})
	if err != nil || response.Lease == 0 {
		return false, err
	}
	_, err = b.borrow(caller)
	return true, err
}

// guard creates a service with a guard that confirms every recall at once.
func (g *greedyTeam) guard(name string, rules map[string]service.Rule) (*borrower, error) {
	own, err := g.newAccount(name)
	if err = errors.Join(err, g.putService(name, rules)); err != nil {
		return nil, err
	}
	b := &borrower{team: own, service: name}
	if err := b.open(); err != nil {
		return nil, err
	}
	g.sessions = append(g.sessions, b)
	response, err := b.renew(lending.Request{})
	b.renewing.Go(func() {
		for failed := err; failed == nil && !response.Ended; {
			response, failed = b.renew(lending.Request{Confirmed: response.Sequence})
		}
	})
	return b, err
}

func (g *greedyTeam) endSessions() {
	for _, b := range g.sessions {
		_ = b.end() // the node forgets the session anyway
		b.renewing.Wait()
	}
	g.sessions = nil
}

// borrower speaks the protocol of a guard, but serves no requests.
type borrower struct {
	team
	service, session string
	renewing         sync.WaitGroup
}

func (b *borrower) renew(r lending.Request) (lending.Response, error) {
	r.Session, r.Level = b.session, fsm.Level
	return receive[lending.Response](b.team, http.MethodPost, "/_jeton/service/"+b.service+"/_lease", r)
}

func (b *borrower) open() error {
	response, err := receive[struct{ Session string }](b.team, http.MethodPost, "/_jeton/service/"+b.service+"/_lease", lending.Request{Level: fsm.Level})
	b.session = response.Session
	return err
}

// awaitLease outlasts a suspension, which shop's expensive requests may have earned it.
func (b *borrower) awaitLease() error {
	for began := time.Now(); ; time.Sleep(time.Second) {
		response, err := b.renew(lending.Request{})
		if err != nil || response.Lease != 0 {
			return err
		}
		if time.Since(began) > time.Minute {
			return errors.New("the guard gets no lease: " + response.Refusal)
		}
	}
}

func (b *borrower) end() error {
	_, err := b.renew(lending.Request{End: true})
	return err
}

func (b *borrower) report(uses [][3]uint64) error {
	response, err := b.renew(lending.Request{Uses: uses})
	if err == nil && response.Ended {
		err = errors.New("the session has ended")
	}
	return err
}

func (b *borrower) borrow(caller team) (yes lending.Yes, err error) {
	header, err := caller.check(b.service, b.session)
	if err == nil {
		err = json.Unmarshal([]byte(header.Get("X-Jeton-Yes")), &yes)
	}
	return yes, err
}

func (b *borrower) recheck(requests []lending.OpenRequest) (lending.Rechecked, error) {
	return receive[lending.Rechecked](b.team, http.MethodPost, "/_jeton/service/"+b.service+"/_recheck", lending.Recheck{Session: b.session, Requests: requests})
}

// borrowMany asks for that many loans by the caller's basis, in the largest messages that a node accepts.
func (b *borrower) borrowMany(caller team, count int) error {
	yes, err := b.borrow(caller)
	if err != nil {
		return err
	}
	requests := slices.Repeat([]lending.OpenRequest{{Basis: yes.Basis, Method: http.MethodGet, Target: "/"}}, count)
	for some := range slices.Chunk(requests, 1_000_000/(len(yes.Basis)+100)) {
		if _, err := b.recheck(some); err != nil {
			return err
		}
	}
	return nil
}
