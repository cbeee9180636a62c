package httpapi

import (
	"context"
	"net/http"

	"github.com/labstack/echo/v4"

	"jeton/auth"
	"jeton/model/account"
)

// takeTurn waits until this expensive read request may use a core. All of them together use at most
// half of the cores: otherwise a caller who sends many at a time would starve everybody else,
// and Raft, and the cluster would lose its leader.
func (s *server) takeTurn(ctx context.Context, caller string) (done func(), err error) {
	if done, err = s.turns.Take(ctx, caller); err != nil {
		return nil, auth.ErrOverloaded
	}
	return done, nil
}

// takeTurn is server.takeTurn until the response begins. A request takes at most one turn.
func (r *request) takeTurn(ctx context.Context) (err error) {
	if r.turnDone == nil {
		r.turnDone, err = r.server.takeTurn(ctx, r.who.Username)
	}
	return err
}

func (r *request) endTurn() {
	if r.turnDone != nil {
		r.turnDone()
	}
}

// handle connects a route with its handler. It authenticates the caller before it checks
// anything else of the request, and authorizes the caller before it reads the body.
func (s *server) handle(rt *route) echo.HandlerFunc {
	return func(c echo.Context) error {
		r := requestOf(c)
		r.route = rt
		if err := s.awaitTurn(c.Request(), r); err != nil {
			return err
		}
		if err := r.bindSegments(c); err != nil {
			return err
		}
		timeout, err := s.timeoutOf(r)
		if err != nil {
			return err
		}
		hr := c.Request()
		ctx, cancel := r.begin(hr, timeout, &auth.Request{HasBody: hr.ContentLength != 0, URL: r})
		defer cancel()
		r.showsReport = true

		if rt.body == formBody {
			c.Response().Header().Set("Pragma", "no-cache") // RFC 6749 wants it
			if r.authorization, err = s.readForm(c, r); err != nil {
				return err
			}
		}
		switch {
		case r.assertion != nil:
			err = s.identifyByAssertion(ctx, r)
		case rt.guard && s.protect.KnowsGuard(hr.Header.Get(guardHeader)): // may only end that session
		case rt.guard:
			r.who, err = s.protect.AuthenticateGuard(ctx, guardedService(r), r.authorization)
			if err != nil && s.releasesSession(hr, r) {
				r.who, err = auth.Identity{}, nil
			}
		case rt.path == logoutPath: // its handler authenticates, because it also takes a session that is refused
		case !rt.open:
			err = s.identify(ctx, r, hr.Header.Get(canonicalRunAs))
		}
		if err != nil {
			return err
		}
		if action := rt.action; action != "" {
			if namespace, ok := r.segments["namespace"]; ok {
				action = account.TokenAction(namespace, action)
			}
			if err := s.auth.AuthorizeEarly(ctx, r.who, r.segment("username"), action); err != nil {
				return err
			}
		}
		if err := r.checkParams(); err != nil {
			return err
		}
		if err := s.readBody(ctx, c, r); err != nil {
			return err
		}
		defer r.endTurn()
		if len(r.body) >= smallBody && (rt.reads || r.method == http.MethodGet) {
			if err := r.takeTurn(ctx); err != nil {
				return err
			}
		}
		r.calling = true
		if err := r.checkUnsupportedConditions(); err != nil {
			return err
		}
		a, err := rt.handler(s, ctx, r)
		if err = s.streamFault(r, err); err != nil {
			return err
		}
		return respond(c, r, a)
	}
}
