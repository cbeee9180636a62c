package fleet

import (
	"strings"
	"time"

	"jeton/fsm"
)

// Refusal is the error of a declaration that the instance's state does not allow.
type Refusal struct{ Reason string }

func (e *Refusal) Error() string { return e.Reason }

// WhyNotForget returns why nobody can declare an instance of the list dead, or "".
func (s Listing) WhyNotForget(i Instance, now time.Time) string {
	switch {
	case i.State == Connected:
		return Name(i) + " was in contact " + rounded(now.Sub(time.UnixMilli(i.LastContact))) + " ago, so it is not lost: stop it, or wait until 'jeton fleet list' shows it as lost"
	case s.mayBeFallback[i.ID]:
		return Name(i) + " may still admit callers in an outage: restart that guard first"
	case i.Kind == Proxy:
		return "a lost proxy causes no warning, and leaves the list within an hour, so there is nothing to declare"
	case i.Kind == Guard && s.MissingNodes != nil:
		return "the guard may be in contact with a node that is unreachable: first start or remove " + strings.Join(s.MissingNodes, ", ")
	}
	return ""
}

// maxDeclared bounds the rows in one entry. Only a process that misbehaves has more.
const maxDeclared = 1000

// Forget returns the command that declares a guard, a node or a cluster dead.
func (s Listing) Forget(i Instance, declared fsm.Declaration) *fsm.ForgetInstance {
	c, rows := &fsm.ForgetInstance{ID: i.ID, Host: i.Host, Declaration: declared}, s.rows[i.ID]
	switch {
	case i.Kind == Guard:
		c.Service, c.Guards = i.Service, rows[:min(len(rows), maxDeclared)]
	case rows != nil:
		c.Node = rows[0]
	}
	return c
}

// Warning says what it means that the instance was declared dead, or is "" if nothing rests on that.
func Warning(i Instance, now time.Time) string {
	var consequences []string
	if i.OutageUntil != 0 {
		consequences = append(consequences, "revocations no longer warn about "+Name(i)+", so the guarantee now rests on this statement: "+
			"if it still runs, it may admit revoked callers for another "+rounded(time.UnixMilli(i.OutageUntil).Sub(now)))
	}
	if i.LastGuard {
		consequences = append(consequences, "the service "+i.Service+" still has no guard, but that is no longer reported")
	}
	return strings.Join(consequences, "; ")
}
