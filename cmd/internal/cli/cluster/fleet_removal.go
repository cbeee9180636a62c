package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
)

// AuditAdvice says what to save from a node that is removed.
const AuditAdvice = `'jeton audit' does not search a removed node. If the node has an audit log, copy the
files *_audit*.json from its path.logs (by default, logs in path.data) before you
empty or discard its disk. The removal does not delete those files.
`

// ConfirmRemoval names the guards and proxies that would have no member's address left without the member that
// has this name or id. It returns an error only if a terminal is asked and declines, so no team can block a removal.
// AuditAdvice precedes the question.
func ConfirmRemoval(ctx context.Context, p *cli.Program, c *cli.Client, name string, yes bool) error {
	members, err := c.API.Members(ctx)
	at := slices.IndexFunc(members.Nodes, func(m client.Member) bool { return m.Name == name || m.ID == name })
	if err == nil && at < 0 {
		return nil // the removal fails with a better message
	}
	var list client.Fleet
	if err == nil {
		list, err = c.API.Fleet(ctx)
	}
	if err != nil {
		WarnUnchecked(p, c, err)
		return nil
	}
	fmt.Fprint(p.Stderr, AuditAdvice)
	leaving := members.Nodes[at]
	stranded, unknown := strandedWithout(list.Instances, slices.Delete(members.Nodes, at, at+1))
	if len(stranded) > 0 {
		p.Notef("warning: without %s, these guards and proxies have no member's address left:", cli.Visible(leaving.Name))
		if err := writeInstances(p.Stderr, stranded, false); err != nil {
			return err
		}
		p.Notef("Restart those that have fixed addresses with a remaining member's address. Enrolled machines learn the addresses within five minutes, but only from a node that they still reach.")
	}
	if len(unknown) > 0 {
		p.Notef("Check the addresses of these guards and proxies yourself, because they use a load balancer or other names for the nodes:")
		if err := writeInstances(p.Stderr, unknown, false); err != nil {
			return err
		}
	}
	reasons := gapsWithout(list, leaving.Name)
	for _, reason := range reasons {
		p.Notef("The removal may cut off guards or proxies that the cluster does not list: %s.", cli.Visible(reason))
	}
	if len(stranded)+len(reasons) == 0 || yes {
		return nil
	}
	return p.ConfirmAtTerminal("Remove "+cli.Visible(leaving.Name)+" anyway?", "try again once every guard and proxy has a remaining member's address, or skip the question with --yes")
}

// WarnUnchecked says why a removal goes ahead without a look at the fleet, and gives AuditAdvice. It is silent if
// the removal will fail for the same reason.
func WarnUnchecked(p *cli.Program, c *cli.Client, err error) {
	if _, responded := errors.AsType[*client.Error](err); responded && !errors.Is(err, client.ErrUnauthenticated) {
		fmt.Fprint(p.Stderr, AuditAdvice)
		p.Notef("warning: the guards and proxies were not checked: %v", c.Explained(err))
	}
}

// strandedWithout returns the instances that have a member's address, but that of no remaining member. It also
// returns the instances that have no member's address.
func strandedWithout(instances []client.Instance, remaining []client.Member) (stranded, unknown []client.Instance) {
	for _, i := range instances {
		addresses := strings.Split(i.NodeAddresses, ",")
		switch {
		case !isAwaited(i):
		case i.NodeAddresses == "":
			unknown = append(unknown, i)
		case !slices.ContainsFunc(remaining, func(m client.Member) bool { return slices.Contains(addresses, m.HTTPAddress) }):
			stranded = append(stranded, i)
		}
	}
	return stranded, unknown
}

// gapsWithout ignores that the leaving member is down, because no process then loses anything by its removal.
func gapsWithout(list client.Fleet, leaving string) []string {
	if slices.Equal(list.MissingNodes, []string{leaving}) {
		list.MissingNodes, list.Complete = nil, time.Now().UnixMilli() >= list.CompleteSince
	}
	return unseen(list)
}
