package oauth

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
)

// A grant is a pair of tokens and all pairs that descend from it by refreshes. Its id is that of the
// first pair. The later ones have it in their owner's details, which every release copies on a
// refresh and otherwise ignores.

// grantOf returns the id of the pair's grant.
func grantOf(t *fsm.OAuthToken) string {
	details := struct {
		Grant string `json:"grant"`
	}{t.ID}
	_ = json.Unmarshal(t.Owner.Details, &details) // without details, the pair is the first one
	return details.Grant
}

// successorOwner returns the owner of the pair that replaces t.
func successorOwner(t *fsm.OAuthToken) (owner fsm.Owner, err error) {
	details := map[string]json.RawMessage{}
	owner = t.Owner
	if err := json.Unmarshal(owner.Details, &details); err != nil {
		return fsm.Owner{}, fmt.Errorf("read the owner of a token: %w", err)
	}
	if details["grant"], err = json.Marshal(grantOf(t)); err == nil {
		owner.Details, err = json.Marshal(details)
	}
	return owner, err
}

// pairsOfGrant returns the pairs of t's grant that have not been purged, the newest first.
func pairsOfGrant(state *fsm.State, t *fsm.OAuthToken) []*fsm.OAuthToken {
	grants := map[string][]*fsm.OAuthToken{}
	for pair := range state.OAuthTokensOf(t.Owner.Username, t.Owner.Realm) {
		if pair.Refresh != "" && pair.Client == t.Client {
			id := grantOf(pair)
			grants[id] = append(grants[id], pair)
		}
	}
	links := unrecordedRefreshes(grants)
	var pairs []*fsm.OAuthToken
	for ids := []string{grantOf(t)}; len(ids) > 0; ids = ids[1:] {
		if own, ok := grants[ids[0]]; ok {
			delete(grants, ids[0])
			pairs, ids = append(pairs, own...), append(ids, links[ids[0]]...)
		}
	}
	slices.Reverse(pairs)
	return pairs
}

// maxRefreshGap bounds the milliseconds between the two readings of the clock in a refresh: one
// for the old pair's Refreshed, and the next for the new pair's Created.
const maxRefreshGap = 100

// unrecordedRefreshes links, in both directions, grants that are really one. An older release does
// not record the grant in a refresh, so the new pair looks like a first one. It is recognized by
// being created at the moment when the last pair of another grant was refreshed. If several were,
// all of them count: revoking one too many only makes a client log in again.
func unrecordedRefreshes(grants map[string][]*fsm.OAuthToken) map[string][]string {
	begunAt := map[int64][]string{}
	for id, pairs := range grants {
		if i := slices.IndexFunc(pairs, func(t *fsm.OAuthToken) bool { return t.ID == id }); i >= 0 {
			begunAt[pairs[i].Created] = append(begunAt[pairs[i].Created], id)
		}
	}
	links := map[string][]string{}
	for id, pairs := range grants {
		if slices.ContainsFunc(pairs, func(t *fsm.OAuthToken) bool { return t.Refreshed == 0 }) {
			continue // it has its newest pair
		}
		refreshed := pairs[len(pairs)-1].Refreshed
		for at := refreshed; at <= refreshed+maxRefreshGap; at++ {
			next := slices.DeleteFunc(slices.Clone(begunAt[at]), func(other string) bool { return other == id })
			for _, other := range next {
				links[id], links[other] = append(links[id], other), append(links[other], id)
			}
			if len(next) > 0 {
				break
			}
		}
	}
	return links
}

// RevokeGrant invalidates the refresh token of t and everything else that is valid in its grant.
//
// A concurrent refresh may add a pair before its refresh token is invalidated, so RevokeGrant
// repeats until it finds no new pair. Each round invalidates t's refresh token again: the barrier
// of that command also covers what other requests have invalidated, and may not have confirmed yet.
func (l *ledger) RevokeGrant(ctx context.Context, perm auth.Permission, t *fsm.OAuthToken) error {
	seen := map[string]bool{}
	for round := 0; ; round++ {
		pairs := slices.DeleteFunc(pairsOfGrant(l.State.Current(), t), func(p *fsm.OAuthToken) bool { return seen[p.ID] })
		if len(pairs) == 0 && round > 0 {
			return nil
		}
		commands := []fsm.InvalidateOAuthToken{{ID: t.ID, Refresh: t.Refresh}}
		// A node whose clock is behind may still accept a token that has just expired here.
		expired := l.Reached().Add(-RefreshWindow).UnixMilli()
		for _, p := range pairs {
			seen[p.ID] = true
			if p.ID != t.ID && p.Refreshed == 0 && p.RefreshInvalidatedBy == "" {
				commands = append(commands, fsm.InvalidateOAuthToken{ID: p.ID, Refresh: p.Refresh})
			}
			if p.AccessInvalidatedBy == "" && p.Expires > expired {
				commands = append(commands, fsm.InvalidateOAuthToken{ID: p.ID, Access: p.Access})
			}
		}
		errs := make([]error, len(commands))
		auth.Concurrently(len(commands), func(i int) { errs[i] = l.Revoke(ctx, perm, commands[i]) })
		if err := auth.BulkError(errs); err != nil {
			if round > 0 && !errors.Is(err, peer.ErrOutcomeUnknown) {
				return fmt.Errorf("%w: only a part of the grant was revoked", peer.ErrOutcomeUnknown)
			}
			return err
		}
	}
}

// Revoke proposes the invalidation even if the token is already invalid: the request that
// invalidated it may not have reached every node.
func (l *ledger) Revoke(ctx context.Context, perm auth.Permission, c fsm.InvalidateOAuthToken) error {
	c.By = rand.Text()
	_, err := perm.Outcome(ctx, &c)
	return err
}
