package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"

	"jeton/internal/codes"
	"jeton/internal/system/machine"
)

// This file says why a member does not answer at its address, and what to do about it.
// The log, the cluster's health and the console use the same words.

// SecondClusterSection is the section of the manual that says how to get back to one cluster.
const SecondClusterSection = "docs/operate/recovery.md#a-second-cluster"

// OtherClusterError reports a node that has the certificate of a different cluster.
type OtherClusterError struct {
	Cluster string // its name; the node has not proven it
}

func (e *OtherClusterError) Error() string {
	return "a node of another cluster, [" + e.Cluster + "], answers"
}

// ExplainUnreachable gives the cause for which the member did not answer at the address, then the next step.
// err is the error of the last request to it, and nil if that is still in flight.
func ExplainUnreachable(name, address string, err error) codes.Problem {
	cause, step := diagnose(name, address, err)
	return codes.ProblemUnreachable.At(name, name+" is unreachable: "+cause, step)
}

// IsWithoutData reports whether a request failed because the node waits for its repair, or has not joined a cluster.
// Such a node offers none of the members' protocols, and crypto/tls has no type for that alert.
func IsWithoutData(err error) bool {
	return err != nil && strings.Contains(err.Error(), "no application protocol")
}

func diagnose(name, address string, err error) (cause, step string) {
	if other, found := errors.AsType[*OtherClusterError](err); found {
		return other.Error() + " at " + address, "if that is " + name + " with an empty disk, stop it and follow " + SecondClusterSection
	}
	if dns, found := errors.AsType[*net.DNSError](err); found && !dns.IsNotFound {
		return "the DNS resolver fails for " + dns.Name + ", and no last known address works", "check the name servers, and that its machine or container runs"
	} else if found {
		return "the name " + dns.Name + " does not resolve", "check that its machine or container runs under that name"
	}
	is := func(target error) bool { return errors.Is(err, target) }
	switch {
	case IsWithoutData(err):
		return "the node at " + address + " is still joining, or its data is damaged or empty", "if this lasts, read its log"
	case is(machine.ECONNREFUSED):
		return "nothing listens at " + address, "start it"
	case err == nil, is(context.DeadlineExceeded), is(os.ErrDeadlineExceeded), is(machine.EHOSTUNREACH), is(machine.ENETUNREACH):
		return "connections to " + address + " time out or find no route", "check its machine and the network path to it"
	default:
		return fmt.Sprintf("connections to %s fail (%s)", address, innermost(err)), "check that " + name + " is the process at that address"
	}
}

// innermost returns the error's text without what its callers have added.
func innermost(err error) string {
	switch wrapper := err.(type) { //nolint:errorlint // walks the chain itself
	case interface{ Unwrap() error }:
		if inner := wrapper.Unwrap(); inner != nil {
			return innermost(inner)
		}
	case interface{ Unwrap() []error }:
		if inner := wrapper.Unwrap(); len(inner) > 0 {
			return innermost(inner[len(inner)-1])
		}
	}
	return strings.TrimSpace(err.Error())
}
