package security

import (
	"cmp"
	"context"
	"iter"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/internal/remedy"
	"jeton/security/account"
)

// maxLeftTokens bounds the tokens in a LeftBehind. TokensCreatedBy has no such limit.
const maxLeftTokens = 1000

// LeftBehind lists what somebody leaves behind, as far as the caller may see it. They need not exist any longer.
// The name is that of a user, a person or a service account. If it is ambiguous, the error lists the
// forms oidc:NAME#ID and local:NAME, which never are.
func (s *Service) LeftBehind(ctx context.Context, who Identity, name string) (remedy.LeftBehind, error) {
	q, err := s.searchCreator(ctx, who, name)
	if err != nil {
		return remedy.LeftBehind{}, err
	}
	left := q.leftTokens()
	for creator, c := range q.others() {
		if q.principals[creator] {
			left = append(left, c)
		}
	}
	q.warnAboutOthers()
	return remedy.LeftBehind{Credentials: left, Incomplete: q.incomplete}, nil
}

func (q *creatorSearch) leftTokens() []remedy.LeftCredential {
	left := []remedy.LeftCredential{}
	for t := range q.visible.tokens(q.state, "") {
		r := recipientsOf(&t, q.now)
		if !q.principals[r.current] && !q.principals[r.previous] || !canWork(q.state, &t, q.now) {
			continue
		}
		if len(left) == maxLeftTokens {
			q.warn("only the first %d tokens are shown; `jeton token list --created-by` lists all", maxLeftTokens)
			break
		}
		var notes []string
		rotate := remedy.Rotate(t.Account, t.Name)
		if q.principals[r.current] {
			rotate.Flags = "--grace 0"
		} else { // any rotation revokes the old value, so the current one can have its grace period
			notes = append(notes, "only its old value, which works until "+time.UnixMilli(t.Previous.Until).UTC().Format(time.RFC3339)+
				", but any rotation ends it at once")
		}
		if a, exists := q.state.ServiceAccount(t.Account); exists && a.Disabled {
			notes = append(notes, "it works again when its account is enabled")
		}
		left = append(left, remedy.LeftCredential{Kind: fsm.KindServiceToken, Name: t.Account + "/" + t.Name, Note: strings.Join(notes, "; "), Remedy: rotate})
	}
	return left
}

// others yields the visible trusts, users and join tokens, each with the principal of its creator.
func (q *creatorSearch) others() iter.Seq2[string, remedy.LeftCredential] {
	return func(yield func(string, remedy.LeftCredential) bool) {
		for t := range q.state.AllTrusts() {
			left := remedy.LeftCredential{Kind: fsm.KindTrust, Name: t.Account + "/" + t.Name, Remedy: remedy.Command{Command: "jeton trust delete", Operands: []string{t.Account, t.Name}}}
			if q.caller.MayOn(account.ActionGetTrusts, t.Account) && !yield(cmp.Or(t.RunBy, t.Creator).Principal, left) {
				return
			}
		}
		if !q.caller.May(account.ActionGetUser) {
			return
		}
		for u := range q.state.Users() {
			if !yield(u.Creator.Principal, leftUser(u)) {
				return
			}
		}
		for t := range q.state.JoinTokens() {
			creator := t.Creator.Principal
			if t.RunBy != nil {
				creator = t.RunBy.Username
			}
			if t.Expires > q.now.UnixMilli() && !yield(creator, q.leftJoinToken(t)) {
				return
			}
		}
	}
}

func leftUser(u *fsm.User) remedy.LeftCredential {
	left := remedy.LeftCredential{Kind: fsm.KindUser, Name: u.Name, Remedy: remedy.Command{Command: "jeton user password", Operands: []string{u.Name}}}
	if u.Disabled {
		left.Note = "its password works again when it is enabled"
	}
	return left
}

// leftJoinToken has no remedy, because a join token works only while its creator could create it.
func (q *creatorSearch) leftJoinToken(t *fsm.JoinToken) remedy.LeftCredential {
	left := remedy.LeftCredential{Kind: "join_token", Name: t.ID, Note: "it admits no node while its creator is disabled or deleted"}
	if t.UsedBy != "" {
		left.Note = "it has admitted a node that has left the cluster"
	}
	if m, exists := q.state.Member(t.UsedBy); exists {
		left.Note = "it has admitted the node " + m.Name
	}
	return left
}

// warnAboutOthers says what others cannot yield.
func (q *creatorSearch) warnAboutOthers() {
	if q.visible.all && !q.caller.May(account.ActionGetTrusts) {
		q.warn("you may not list all trusts")
	}
	if !q.caller.May(account.ActionGetUser) {
		q.warn("you may not list users and join tokens")
		return
	}
	unknown := 0
	for u := range q.state.Users() {
		if _, reserved := account.LookupReservedUser(u.Name); !reserved && u.Creator == (fsm.Creator{}) {
			unknown++
		}
	}
	if unknown > 0 {
		q.warn("Jeton has not always recorded who creates a user, so users without that record are not listed (%d of all)", unknown)
	}
}
