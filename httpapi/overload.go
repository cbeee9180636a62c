package httpapi

import (
	"cmp"
	"hash/maphash"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/labstack/echo/v4"

	"jeton/auth"
	"jeton/internal/overload"
	"jeton/internal/system/sockets"
)

const (
	// sessionHeader has the session of a renewal, so that a late node need not read the body to prefer it.
	sessionHeader = "X-Jeton-Session"
	// overloadedHeader marks the 503 of a shed request, which has had no effect and keeps its connection.
	overloadedHeader = "X-Jeton-Overloaded"
	// lateHeader has the node's lateness in milliseconds. Guards open no further connections to a late node.
	lateHeader = "X-Jeton-Late"
)

// awaitTurn parks a request while the node is late. It returns auth.ErrOverloaded if the request is shed.
func (s *server) awaitTurn(hr *http.Request, r *request) error {
	if r.late = s.gate.IsLate(); !r.late {
		return nil
	}
	var party overload.Party
	if session := cmp.Or(hr.Header.Get(sessionHeader), hr.Header.Get(guardHeader)); session != "" {
		party.Team = s.protect.TeamOfGuard(session)
	}
	if party.Team == "" {
		party.Team = s.proven.teamOf(r.authorization)
	}
	if party.Team == "" {
		party.Source = sockets.Source(hr.RemoteAddr)
	}
	parked := time.Now()
	admitted := s.gate.Wait(hr.Context(), classOf(r, party.Team != ""), party)
	r.waited = time.Since(parked)
	return r.shedUnless(admitted)
}

func (r *request) shedUnless(admitted bool) error {
	if r.shed = !admitted; r.shed {
		return auth.ErrOverloaded
	}
	return nil
}

// classOf counts a guard's request for a new session as urgent, because only its body tells it from a renewal.
// renewGuard then parks that request again.
func classOf(r *request, proven bool) overload.Class {
	switch rt := r.route; {
	case rt == nil:
		return overload.Other
	case rt.isCheck():
		return overload.Check
	case rt.probe, rt.path == loginInfoPath: // a guard's new connection waits for that response
		return overload.Probe
	case proven && (rt.path == GuardLeaseRoute || r.mayRevoke()):
		return overload.Urgent
	}
	return overload.Other
}

func (r *request) mayRevoke() bool {
	return r.route.revokes || r.method == http.MethodDelete && !r.route.isCheck()
}

func (rt *route) isCheck() bool { return rt == &gatewayRoute || rt == &checkRoute }

// setLoadHeaders tells the client whether to stay with this node.
func (s *server) setLoadHeaders(response *echo.Response, r *request) {
	h := response.Header()
	if r.shed {
		// A new connection would cost this node or the next node a handshake.
		h[overloadedHeader], h["Retry-After"] = []string{"true"}, []string{"1"}
	} else {
		sendElsewhere(response)
	}
	if rt := r.route; rt != nil && (rt.isCheck() || rt.guard || rt.probe) && s.gate.IsLate() {
		lateness := s.gate.Lateness()
		late := lateness.Recent
		if rt.isCheck() { // one team's flood must not make the guards of the others limit their checks
			late = max(r.waited, lateness.RecentStall)
		}
		if late >= overload.Threshold {
			h[lateHeader] = []string{strconv.FormatInt(late.Milliseconds(), 10)}
		}
	}
}

// noteCredential records whether a request's credential was valid. A node that is not late records only the
// credentials of guards and of revocations, so that their first requests in an overload are already urgent.
func (s *server) noteCredential(r *request, status int) {
	switch {
	case r.authorization == "" || r.route == nil || !r.late && !r.route.guard && !r.mayRevoke():
	case status == http.StatusUnauthorized:
		s.proven.forget(r.authorization)
	case r.who.Username != "" && s.proven.teamOf(r.authorization) == "":
		s.proven.add(r.authorization, s.auth.TeamOf(r.who))
	}
}

// provenCredentials has the teams of credentials that were recently valid, because a request needs its place in the
// queue before it is authenticated. It decides nothing but that place. A credential replaces any other in its slot.
type provenCredentials struct {
	seed  maphash.Seed
	slots [1 << 14]atomic.Pointer[provenCredential]
}

type provenCredential struct {
	hash uint64
	team string
}

func (p *provenCredentials) slotOf(authorization string) (slot *atomic.Pointer[provenCredential], hash uint64) {
	hash = maphash.String(p.seed, authorization)
	return &p.slots[hash%uint64(len(p.slots))], hash
}

// teamOf returns "" for a credential that is not proven.
func (p *provenCredentials) teamOf(authorization string) string {
	slot, hash := p.slotOf(authorization)
	if c := slot.Load(); c != nil && c.hash == hash {
		return c.team
	}
	return ""
}

func (p *provenCredentials) add(authorization, team string) {
	slot, hash := p.slotOf(authorization)
	slot.Store(&provenCredential{hash, team})
}

func (p *provenCredentials) forget(authorization string) {
	if p.teamOf(authorization) != "" {
		p.add(authorization, "")
	}
}
