package history

import (
	"cmp"
	"fmt"
	"time"
)

// Kind is what a client asked for.
type Kind string

const (
	Create       Kind = "create"
	Delete       Kind = "delete" // any revocation
	Authenticate Kind = "authenticate"
	List         Kind = "list"

	// Save and Restore are for the backup that Key names. Check ignores them: Restored
	// turns them into creates and deletes.
	Save    Kind = "save"
	Restore Kind = "restore"

	// Open lasts from when a guard admitted a request until the guard aborted it (Refused), or
	// the caller ended it (OK).
	Open Kind = "open"
	// Outage is a time in which a guard may have been paused, or may have reached no node that
	// could decide.
	Outage Kind = "outage"
	// Lease says that Node asked for a lease after Start, and had begun to use it by End.
	Lease Kind = "lease"
)

// Outcome is the answer to the client.
type Outcome string

const (
	OK         Outcome = "ok"
	Refused    Outcome = "refused"     // 401: not valid
	CannotKnow Outcome = "cannot know" // 503: no answer, and no effect
	Unknown    Outcome = "unknown"     // it may have taken effect, or may do so later
	Conflict   Outcome = "conflict"    // it exists already; no effect
	NotFound   Outcome = "not found"   // there was nothing to delete
	Perhaps    Outcome = "perhaps"     // it may have taken effect, but not after the answer
)

// Op is one operation. Start was read before the request was sent and End after the answer
// had arrived, both from one strictly monotonic clock.
type Op struct {
	Kind Kind `json:"kind"`

	// Key is one secret of the thing called Name. A thing that is created again has another
	// secret. Name is empty if each thing has only one secret. A Delete without a Key
	// deletes all secrets of Name; one with both deletes that secret, and lists still have
	// the name.
	Key  string `json:"key,omitempty"`
	Name string `json:"name,omitempty"`

	// Scope is the list that has the name. All operations on a name have the same one.
	Scope string `json:"scope,omitempty"`

	// Seen has the names in a List, or the keys of things without a name.
	Seen []string `json:"seen,omitempty"`

	// Service is the service for which a key was presented, if it may outlast an outage. It is empty for
	// a strict service and for Jeton's own API, which no warning excuses.
	Service string `json:"service,omitempty"`
	// Pending is the warning in the response to a Delete: until when each service may still admit the key.
	Pending map[string]time.Duration `json:"pending,omitempty"`

	Client  string        `json:"client,omitempty"`
	Node    string        `json:"node,omitempty"`
	Start   time.Duration `json:"start"`
	End     time.Duration `json:"end"`
	Outcome Outcome       `json:"outcome"`
}

// acknowledged reports whether the operation took effect by End at the latest. A delete of
// something that did not exist counts too.
func (o Op) acknowledged() bool {
	return o.Outcome == OK || o.Kind == Delete && o.Outcome == NotFound
}

// possible reports whether the operation may have taken effect.
func (o Op) possible() bool {
	return o.acknowledged() || o.Outcome == Unknown || o.Outcome == Perhaps
}

// latest is when the operation took effect at the latest.
func (o Op) latest() time.Duration {
	if o.acknowledged() || o.Outcome == Perhaps {
		return o.End
	}
	return 1<<63 - 1
}

// id identifies a secret, or, without a key, a whole thing.
type id struct{ scope, name, key string }

func (o Op) id() id {
	if o.Name == "" {
		return id{o.Scope, o.Key, ""}
	}
	return id{o.Scope, o.Name, o.Key}
}

func (i id) thing() id { return id{i.scope, i.name, ""} }

func (o Op) String() string {
	what := cmp.Or(o.Name, o.Key)
	if o.Name != "" && o.Key != "" {
		what += " (" + o.Key + ")"
	}
	if o.Kind == List {
		what = fmt.Sprintf("%s, %d shown", o.Scope, len(o.Seen))
	}
	if o.Service != "" {
		what += " for " + o.Service
	}
	if len(o.Pending) > 0 {
		what += fmt.Sprint(", pending ", o.Pending, ",")
	}
	return fmt.Sprintf("%-12s %s by %s at %s [%v .. %v]: %s",
		o.Kind, what, cmp.Or(o.Client, "?"), cmp.Or(o.Node, "?"), o.Start, o.End, o.Outcome)
}
