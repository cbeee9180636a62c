package model

import (
	"fmt"
	"strings"
)

// actionKind says what an action does.
type actionKind byte

const (
	didTick actionKind = iota
	didElect
	didReplicate
	didAppend
	didApply
	didRestore
	didBump
	didSwap
	didAsk
	didReceive
	didBegin
	didAnswer
	didGrant
	didComplete
	didSeeIndex
	didInstall
	didFreeze
	didConfirm
	didRefuse
	didPass
	didArrive
	didTest
	didLookFirst
	didMiss
	didOpen
	didPoll
	didRenew
	didBorrow
	didLend
	didLag
	didCache
	didSweep
	didEnd
	didRestart
	didAdmit
	brokeRevocation
	brokeCreation
)

// actionSet is a set of kinds of actions.
type actionSet [brokeCreation + 1]bool

// action is one step of the model, with what its description needs.
type action struct {
	what actionKind
	a, b int // servers
	n    int
	set  byte
}

func (a action) breaksGuarantee() bool { return a.what == brokeRevocation || a.what == brokeCreation }

// format writes a path as a numbered list.
func format[A step](path []A) string {
	var b strings.Builder
	for i, a := range path {
		fmt.Fprintf(&b, "%3d. %s\n", i+1, a)
	}
	return b.String()
}

func (a action) String() string {
	switch a.what {
	case didTick:
		return "A tick passes" + a.clocks() + "."
	case didElect:
		return fmt.Sprintf("%s is elected leader of term %d by %s.", name(a.a), a.n, names(a.set))
	case didAppend:
		return fmt.Sprintf("Leader %s appends %s.", name(a.a), kind(a.n))
	case didApply:
		return fmt.Sprintf("%s applies %s.", name(a.a), kind(a.n))
	case didReplicate:
		return fmt.Sprintf("%s replicates its log to %s.", name(a.a), name(a.b))
	case didRestore, didBump, didSwap:
		return a.restore()
	case didFreeze, didConfirm, didRefuse, didPass:
		return a.barrier()
	case didArrive, didTest, didLookFirst, didMiss, brokeRevocation, brokeCreation:
		return a.request()
	case didOpen, didPoll, didRenew, didBorrow, didLend, didLag, didCache, didSweep, didEnd, didRestart, didAdmit:
		return a.guard()
	}
	return a.round()
}

func (a action) clocks() string {
	var b strings.Builder
	if a.a >= 0 {
		fmt.Fprintf(&b, ", but not on %s's clock", name(a.a))
	}
	if a.b >= 0 {
		fmt.Fprintf(&b, ", and two on %s's clock", name(a.b))
	}
	return b.String()
}

func (a action) restore() string {
	switch a.what {
	case didBump:
		return fmt.Sprintf("%s begins to restore a snapshot and increases its epoch.", name(a.a))
	case didSwap:
		return fmt.Sprintf("%s has restored the snapshot of index %d.", name(a.a), a.n)
	}
	return fmt.Sprintf("%s restores the snapshot of index %d, in a new epoch.", name(a.a), a.n)
}

func (a action) round() string {
	who := name(a.a)
	switch a.what {
	case didAsk:
		return who + " asks for an index and a lease."
	case didReceive:
		return fmt.Sprintf("%s receives the question of %s and records the grant.", who, name(a.b))
	case didBegin:
		return fmt.Sprintf("%s reads its index, %d, and begins a round.", who, a.n)
	case didAnswer:
		return fmt.Sprintf("%s answers %s that it knows of no later term.", who, name(a.b))
	case didGrant:
		return fmt.Sprintf("%s records the grant to %s.", who, name(a.b))
	case didComplete:
		return fmt.Sprintf("%s completes the round and answers with index %d.", who, a.n)
	case didSeeIndex:
		return who + "'s state has reached the index."
	}
	return fmt.Sprintf("%s starts to use the lease, which is valid for %d more ticks.", who, a.n)
}

func (a action) barrier() string {
	who := name(a.a)
	what := [...]string{"the delete", "the retirement"}
	switch a.what {
	case didFreeze:
		return fmt.Sprintf("%s records who may hold a lease and asks them whether they have applied %s.", who, what[a.n])
	case didConfirm:
		return fmt.Sprintf("%s confirms %s.", who, what[a.n])
	case didRefuse:
		return who + " refuses the token from now on and confirms this."
	}
	return fmt.Sprintf("%s answers that %s is done.", who, what[a.n])
}

func (a action) request() string {
	who := name(a.a)
	switch a.what {
	case didArrive:
		return fmt.Sprintf("A request arrives at %s, which holds no lease.", who)
	case didTest:
		return fmt.Sprintf("A request arrives at %s, which holds a valid lease.", who)
	case didLookFirst:
		return fmt.Sprintf("A request arrives at %s, which finds the token.", who)
	case didMiss:
		return who + " cannot accept the request from its state and waits for a round."
	case brokeRevocation:
		return fmt.Sprintf("%s accepts the token, which was deleted before the request began.", who)
	}
	return fmt.Sprintf("%s answers 401 although the token was created before the request began.", who)
}

func (a action) guard() string {
	who := name(a.a)
	switch a.what {
	case didOpen:
		return fmt.Sprintf("G opens a session at %s, with an empty cache and no lease.", who)
	case didPoll:
		return fmt.Sprintf("G asks for a lease and confirms %d recalls.", a.n)
	case didRenew:
		return fmt.Sprintf("%s sweeps and responds to G with %d recalls and a lease of %d ticks.", who, a.b, a.n)
	case didBorrow:
		return fmt.Sprintf("G processes the response. Its lease is valid for %d more ticks.", a.n)
	case didLend:
		return fmt.Sprintf("%s sweeps and lends G a yes with the stamp %d.", who, a.n)
	case didLag:
		return who + " has not applied the delete and sends G a yes."
	case didCache:
		return "G caches the yes."
	case didSweep:
		return who + " sweeps and recalls the loans that no longer hold."
	case didEnd:
		return who + " ends the session."
	case didRestart:
		return who + " restarts."
	default:
		return "G admits a request from its cache."
	}
}

func (k kind) String() string {
	return [...]string{"", "the first entry of its term", "the create", "the delete", "the retirement",
		"a configuration without the server", "a configuration with the server", "a shorter lease",
		"that all longer leases have expired"}[k]
}

func name(v int) string { return string(rune('A' + v)) }

func names(set byte) string {
	list := []string{}
	for v := range maxServers {
		if has(set, v) {
			list = append(list, name(v))
		}
	}
	return strings.Join(list, " and ")
}
