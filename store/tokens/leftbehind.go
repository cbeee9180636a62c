package tokens

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/text/shell"
	"jeton/model/account"
	"jeton/model/person"
	"jeton/model/remedy"
	"jeton/model/resource"
	"jeton/model/rolemapping"
)

// maxLeftTokens bounds somebody's own tokens in a LeftBehind, and separately those that were reached
// through other credentials. TokensCreatedBy has no such limit.
const maxLeftTokens = 1000

// LeftBehind lists what somebody leaves behind, as far as the caller may see it. They need not exist any longer.
// The name is that of a user, a person or a service account. If it is ambiguous, the error lists the
// forms oidc:NAME#ID and local:NAME, which never are.
func (s *Service) LeftBehind(ctx context.Context, who auth.Identity, name string) (remedy.LeftBehind, error) {
	q, err := s.searchCreator(ctx, who, name)
	if err != nil {
		return remedy.LeftBehind{}, err
	}
	trail := q.trail()
	left, full := q.leftTokens(trail), 0
	for r := range q.others() {
		if through, found := trail.reaches(r.authors...); found {
			left = append(left, r.reached(through))
		} else if r.writers.Full() {
			full++
		}
	}
	q.warnAboutOthers(trail, full)
	return remedy.LeftBehind{Credentials: left, Incomplete: q.incomplete, Unknown: unknownTo(trail), Audit: auditOf(q.wanted)}, nil
}

// unknownTo returns what no record says.
func unknownTo(t trail) []string {
	unknown := []string{
		"values that somebody passed on to them, and the tokens and users in the nodes' files",
		"changes to roles, users' roles and cluster settings, and to an account that somebody else changed later",
		"backups that they saved and nodes that they added, which may have the CA's key; `jeton ca rotate` replaces it",
		"who signed in through their role mappings; look for unknown people in `jeton user list`",
		fmt.Sprintf("passwords that they set for others, and changes to others' records, before feature level %d", fsm.ClaimsLevel),
		"what was created with a credential that has been deleted since, or with a token that they rotated and others have rotated again; so keep this list",
	}
	if gone := t.gone; len(gone) > 0 {
		if len(gone) > 10 {
			gone = append(gone[:10:10], fmt.Sprintf("and %d more", len(gone)-10))
		}
		unknown = append(unknown, "who created these deleted users and accounts, which left records behind: "+strings.Join(gone, ", "))
	}
	return unknown
}

// auditOf returns the command that finds somebody's changes under all their names.
func auditOf(principal string) remedy.Command {
	if _, id, isPerson := person.Parse(principal); isPerson {
		principal = "oidc:*#" + id
	}
	return remedy.Command{Command: "jeton audit", Flags: "--only changes --account " + shell.Quote(principal), Operands: []string{}}
}

func (q *creatorSearch) leftTokens(trail trail) []remedy.LeftCredential {
	left, counts := []remedy.LeftCredential{}, map[bool]int{}
	var enrolled []remedy.LeftCredential
	for t := range visibleTokens(q.visible, q.state, "") {
		r := recipientsOf(&t, q.now)
		through, found := trail.reaches(fsm.Creator{Principal: r.current}, fsm.Creator{Principal: r.previous})
		if !found || !canWork(q.state, &t, q.now) {
			continue
		}
		own := through == ""
		if counts[own]++; counts[own] > maxLeftTokens {
			continue
		}
		_, knowsCurrent := trail.through[r.current]
		_, knowsPrevious := trail.through[r.previous]
		entry := leftRecord{LeftCredential: q.leftToken(&t, knowsCurrent, knowsPrevious)}.reached(through)
		if entry.Kind == kindEnrolledToken {
			enrolled = append(enrolled, entry)
		} else {
			left = append(left, entry)
		}
	}
	if counts[true] > maxLeftTokens {
		q.warn("only the first %d tokens are shown; `jeton token list --created-by` lists all", maxLeftTokens)
	}
	if counts[false] > maxLeftTokens {
		q.warn("only the first %d tokens that were reached through other credentials are shown; list again after rotating them", maxLeftTokens)
	}
	return append(left, enrolled...)
}

// kindEnrolledToken sets apart the tokens whose secret somebody has not seen, unless they enrolled their own machine.
const kindEnrolledToken = "enrolled_token"

// leftToken returns the entry of a token of which somebody was given the current value, the previous one, or both.
func (q *creatorSearch) leftToken(t *fsm.ServiceToken, current, previous bool) remedy.LeftCredential {
	entry := remedy.LeftCredential{Kind: fsm.KindServiceToken, Name: t.Account + "/" + t.Name, Remedy: remedy.Rotate(t.Account, t.Name)}
	enrollment := t.Enrollment()
	if enrollment != (fsm.Enrollment{}) {
		entry.Remedy = remedy.Reenroll(t.Account, t.Name)
	}
	// Any rotation revokes the old value, so the current one can have its grace period. An awaited one has none.
	if current || enrollment.Awaited {
		entry.Remedy.Flags = strings.TrimSpace(entry.Remedy.Flags + " --grace 0")
	} else { // ending the previous secret is the purpose, even if somebody uses it
		entry.Remedy.Flags = strings.TrimSpace(entry.Remedy.Flags + " --yes")
	}
	var notes []string
	switch {
	case !current && enrollment.Awaited:
		notes = append(notes, "only its previous secret, which works until "+utcTime(t.Previous.Until))
	case !current:
		notes = append(notes, "only its previous secret, which works until "+utcTime(t.Previous.Until)+", but any rotation ends it at once")
	case enrollment == fsm.Enrollment{}:
	case previous && t.Renewal.At == 0: // after a renewal, the machine has made the previous secret too
		notes = append(notes, "it is meant for an enrolled machine, but they may know its previous secret, which works until "+utcTime(t.Previous.Until))
	case enrollment.Awaited && q.outlastsThem(t):
		notes = append(notes, "its enrollment string is unused, and works until "+utcTime(enrollmentInfo(q.state, t).EnrollBy))
	case enrollment.Awaited:
		entry.Kind = kindEnrolledToken
		notes = append(notes, "no machine has enrolled, and none can while they are disabled or deleted")
	default:
		entry.Kind = kindEnrolledToken
	}
	if current && enrollment.At != 0 {
		entry.EnrolledAt, entry.EnrolledFrom = enrollment.At, enrollment.Address
		notes = append(notes, "enrolled from "+enrollment.Address+" at "+utcTime(enrollment.At))
	}
	if a, exists := q.state.ServiceAccount(t.Account); exists && a.Disabled {
		notes = append(notes, "it works again when its account is enabled")
	}
	entry.Note = strings.Join(notes, "; ")
	return entry
}

// outlastsThem reports whether the token's unused string would still work if the one who is looked for were disabled.
// That is so if it was created as somebody else, by a file user, or by an account whose token may only be revoked.
func (q *creatorSearch) outlastsThem(t *fsm.ServiceToken) bool {
	issued, ok := q.state.EnrollmentString(t.Account, t.Name)
	if !ok || issued.Expires <= q.now.UnixMilli() {
		return false
	}
	by := issued.Creator
	if issued.RunBy != nil {
		by = fsm.Creator{Principal: issued.RunBy.Username, Realm: issued.RunBy.Realm}
	}
	return !q.principals[by.Principal] || !slices.Contains([]string{auth.RealmNative.Name, auth.RealmReserved.Name, auth.RealmPeople.Name}, by.Realm)
}

func utcTime(millis int64) string { return time.UnixMilli(millis).UTC().Format(time.RFC3339) }

// leftRecord is an entry of the list, with what decides whose list it is on.
type leftRecord struct {
	remedy.LeftCredential
	authors []fsm.Creator // includes the writers
	writers fsm.Writers
	actsAs  []string       // the users and accounts that its authors can act as
	disable remedy.Command // the remedy if it was reached through another credential
}

func authored(l remedy.LeftCredential, creator fsm.Creator, writers fsm.Writers, actsAs ...string) leftRecord {
	return leftRecord{LeftCredential: l, authors: append([]fsm.Creator{creator}, writers...), writers: writers, actsAs: actsAs}
}

// reached returns the entry. The note repeats Through, because commands print only the note.
func (r leftRecord) reached(through string) remedy.LeftCredential {
	if through != "" {
		r.Through, r.Note = through, strings.TrimSuffix("through "+through+"; "+r.Note, "; ")
		if r.disable.Command != "" {
			r.Remedy = r.disable
		}
	}
	return r.LeftCredential
}

// others yields the visible records other than tokens.
func (q *creatorSearch) others() iter.Seq[leftRecord] {
	return func(yield func(leftRecord) bool) {
		accountsOf := map[string][]string{} // by issuer
		for t := range q.state.AllTrusts() {
			if !q.caller.MayOn(account.ActionGetTrusts, t.Account) {
				continue
			}
			accountsOf[t.Issuer] = append(accountsOf[t.Issuer], t.Account)
			left := reviewed(resource.Trusts, "", t.Account, t.Name)
			left.Remedy = remedy.Command{Command: "jeton trust delete", Operands: left.Review.Operands}
			if !yield(authored(left, cmp.Or(t.RunBy, t.Creator), t.Writers, t.Account)) {
				return
			}
		}
		if q.caller.May(account.ActionGetUser) && !q.yieldUsers(yield) {
			return
		}
		for i := range q.state.Issuers() {
			if q.caller.May(account.ActionGetIssuers) && !yield(authored(leftIssuer(i), i.Creator, i.Writers, accountsOf[i.Name]...)) {
				return
			}
		}
		for _, kind := range resource.Kinds {
			for r := range q.state.Records(kind.Name) {
				if q.maySee(kind, r.Name) && !yield(authored(leftGeneric(kind, r), r.Creator, r.Writers)) {
					return
				}
			}
		}
		for a := range q.state.ServiceAccounts() {
			r := authored(reviewed(resource.Accounts, "it admits nobody without a token or a trust; check its roles", a.Name), a.CreatedBy, nil, a.Name) // they may have revoked their token
			if a.UpdatedBy != nil {
				r.authors = append(r.authors, *a.UpdatedBy)
			}
			if q.maySee(resource.Accounts, a.Name) && !yield(r) {
				return
			}
		}
	}
}

func (q *creatorSearch) maySee(kind *resource.Kind, name string) bool {
	return q.caller.May(kind.Actions().Get) || kind.Owned() && q.caller.MayOn(kind.Actions().Get, kind.Owner(kind.Split(name)))
}

// yieldUsers yields the users and the join tokens, and reports whether to continue.
func (q *creatorSearch) yieldUsers(yield func(leftRecord) bool) bool {
	for u := range q.state.Users() {
		if !yield(authored(leftUser(u), u.Creator, u.Writers, u.Name)) {
			return false
		}
	}
	for t := range q.state.JoinTokens() {
		if t.Expires > q.now.UnixMilli() && !yield(q.leftJoinToken(t)) {
			return false
		}
	}
	return true
}

// reviewed returns the entry of a record that others may depend on.
func reviewed(kind *resource.Kind, note string, name ...string) remedy.LeftCredential {
	joined := strings.Join(name, "/")
	return remedy.LeftCredential{Kind: kind.Name, Name: joined, Note: note, Review: remedy.Command{Command: "jeton " + kind.Command() + " show", Operands: []string{joined}}}
}

// leftIssuer replaces the source of the keys, because deleting an issuer would delete its trusts.
func leftIssuer(i *fsm.Issuer) remedy.LeftCredential {
	note, flags := "its keys may come from their server; give the platform's own URL, and its keys' URL and CA if it needs them", "--issuer-url URL --jwks-url= --ca-file="
	if i.Pasted {
		note, flags = "a key may be theirs; get the keys from the platform again", "--jwks-file FILE"
	}
	left := reviewed(resource.Issuers, note, i.Name)
	left.Remedy = remedy.Command{Command: "jeton issuer update", Flags: flags, Operands: []string{i.Name}}
	return left
}

// leftGeneric has a remedy only for a mapping: nobody but its owner knows which rules a service should have.
func leftGeneric(kind *resource.Kind, r *fsm.Record) remedy.LeftCredential {
	left := reviewed(kind, "check whom it admits, and correct that with `jeton "+kind.Command()+" update`", r.Name)
	switch {
	case kind != resource.RoleMappings:
	case stored.Decoded(kind, new(rolemapping.Mapping), r.Fields).Enabled:
		left.Note = "it may match another identity of theirs; disabling it takes its roles from everybody, so first check who else needs it"
		left.Remedy = remedy.Command{Command: "jeton role-mapping update", Flags: "--enabled=false", Operands: []string{r.Name}}
	default:
		left.Note = "it gives its roles again when it is enabled"
	}
	return left
}

func leftUser(u *fsm.User) remedy.LeftCredential {
	left := remedy.LeftCredential{Kind: fsm.KindUser, Name: u.Name, Remedy: remedy.Command{Command: "jeton user password", Operands: []string{u.Name}}}
	if u.Disabled {
		left.Note = "its password works again when it is enabled"
	}
	return left
}

// leftJoinToken needs a remedy only if another user or an account created it, because a join token works
// only while its creator could create it.
func (q *creatorSearch) leftJoinToken(t *fsm.JoinToken) leftRecord {
	creator := t.Creator
	if t.RunBy != nil {
		creator = fsm.Creator{Principal: t.RunBy.Username, Realm: t.RunBy.Realm}
	}
	left := authored(remedy.LeftCredential{Kind: "join_token", Name: t.ID}, creator, nil)
	switch m, isMember := q.state.Member(t.UsedBy); {
	case isMember:
		left.Note = "it has admitted the node " + m.Name + "; if they control that machine, see `jeton node remove --help`"
	case t.UsedBy != "":
		left.Note = "it has admitted a node that has left the cluster"
	default:
		left.Note = "it admits no node while its creator is disabled or deleted, nor after " + time.UnixMilli(t.Expires).UTC().Format(time.RFC3339)
		left.disable = remedy.Command{Command: "jeton user disable", Flags: "--local", Operands: []string{creator.Principal}}
		if creator.Realm == auth.RealmServiceAccount.Name {
			left.disable.Command, left.disable.Flags = "jeton account disable", ""
		}
	}
	return left
}

// warnAboutOthers says what others cannot yield.
func (q *creatorSearch) warnAboutOthers(trail trail, full int) {
	if full > 0 {
		q.warn("Jeton keeps only the latest writers of a record, so they may have changed records that many others changed later (%d)", full)
	}
	if q.visible.All && slices.ContainsFunc(resource.Kinds, func(k *resource.Kind) bool { return k != resource.Trusts && !q.caller.May(k.Actions().Get) }) {
		q.warn("you may not list all issuers, role mappings, services and accounts")
	}
	if q.visible.All && !q.caller.May(account.ActionGetTrusts) {
		q.warn("you may not list all trusts")
	}
	if !q.caller.May(account.ActionGetUser) {
		q.warn("you may not list users and join tokens")
		return
	}
	if restored := q.state.Restored(); restored != nil {
		if _, found := trail.reaches(restored.By); found {
			q.warn("%s made the last restore, and an edited backup can name anybody as a record's creator", person.Plain(restored.By.Principal))
		}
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
