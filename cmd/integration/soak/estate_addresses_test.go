//go:build linux && !race && !realtime

package soak_test

import (
	"slices"
	"strings"
	"time"

	"jeton/model/token"
)

// replaceAllNodes replaces each node by a node at a new address. Enrolled machines must follow by themselves. For
// other processes, a previous address stands for a name that the operator points at the new machine.
func (e *estate) replaceAllNodes() {
	for _, m := range e.nodes {
		pick(e.run, e.letLeave, e.removeLost)(m)
		previous := m.ClientAddress()
		m.Move()
		e.network.repoint(previous, m.ClientAddress())
		e.locked(func() { m.url = "https://" + m.ClientAddress() })
		e.rejoin(m)
		e.noteWhoCannotFollow()
		e.pass(80 * time.Second) // enrolled machines ask for the addresses every minute
	}
	for _, f := range e.tokenFiles() {
		if f.missedNodes {
			e.deliver(f)
		}
	}
	e.laptop.leaveCluster() // a sign-in is for its addresses
}

// noteWhoCannotFollow marks the enrolled machines that are down, partitioned or without a valid token.
func (e *estate) noteWhoCannotFollow() {
	for _, f := range e.tokenFiles() {
		if f.enrolled && (f.unattended() || e.needsPerson(f) || time.Until(f.readyAt) > settling) {
			e.locked(func() { f.readyAt, f.missedNodes = forever, true })
		}
	}
}

// namesReplacedNode reports whether an enrollment string has the address of a node that was replaced since.
func (e *estate) namesReplacedNode(text string) bool {
	enrollment, err := token.FindEnrollment(text)
	e.must(err)
	present := strings.Split(e.urls(), ",")
	return slices.ContainsFunc(enrollment.URLs, func(url string) bool { return !slices.Contains(present, url) })
}

// repoint leads the connections of machines that are not enrolled to a node's new address.
func (n *network) repoint(previous, next string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.moved[previous] = next
}
