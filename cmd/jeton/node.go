package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"jeton/httpapi/response"
	"jeton/internal/safetext"
	"jeton/node"
)

func (p *program) nodeCommand() *cobra.Command {
	var f clientFlags
	cmd := p.group(&cobra.Command{Use: "node", Short: "Show and change the members of the cluster"},
		p.nodeListCommand(&f),
		p.nodeJoinTokenCommand(&f),
		p.nodeRemoveCommand(&f),
		p.nodePromoteCommand(&f),
		p.nodeDemoteCommand(&f),
		p.nodeLeaveCommand(&f),
		p.nodeTransferLeadershipCommand(&f),
		p.nodeCACommand(&f),
	)
	for _, client := range cmd.Commands() {
		f.register(client.Flags())
	}
	cmd.AddCommand(p.nodeRecoverCommand()) // without client flags: it works on the disk of a stopped node
	return cmd
}

// nodePath is the path of the member with this name.
func nodePath(name string) string { return "/_jeton/nodes/" + segment(name) }

func (p *program) nodeListCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the members of the cluster",
		Long: `List the members of the cluster.

ROLE is one of:

    voter        counts towards the majority, and can lead
    nonvoter     new: becomes a voter when it has caught up and is stable
    replica      read replica: becomes a voter only with 'jeton node promote'

STATE is one of:

    leader       is the leader
    ok           is healthy
    catching_up  is behind the leader's log
    settling     has caught up, and becomes a voter soon
    unwell       answers, but is not healthy
    silent       does not answer
    uncallable   runs, but other nodes cannot connect to it: check its
                 transport.publish_host and the firewall
    leaving      is being removed

LAG is the number of log entries that it is behind the leader. CONTACT is the time
since its last answer to the leader. CERTIFICATE is the day on which its certificate
expires.`,
		Args: cobra.NoArgs,
	}
	output := outputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, _ []string) error {
		list, err := c.members(ctx)
		if err != nil {
			return err
		}
		return p.print(output, list, memberTable(list.Nodes).write)
	})
	return cmd
}

// members returns all members, including those that do not answer.
func (c *client) members(ctx context.Context) (response.Members, error) {
	var list response.Members
	err := c.do(ctx, request{method: http.MethodGet, path: "/_jeton/nodes"}, &list)
	return list, err
}

// member returns the member with this name. It is the zero Member if it cannot be found:
// the user may be allowed to change members, but not to list them.
func (c *client) member(ctx context.Context, name string) response.Member {
	list, _ := c.members(ctx)
	i := slices.IndexFunc(list.Nodes, func(m response.Member) bool { return m.Name == name })
	if i < 0 {
		return response.Member{}
	}
	return list.Nodes[i]
}

func memberTable(members []response.Member) table {
	t := table{header: []string{"NAME", "ROLE", "STATE", "LAG", "CONTACT", "VERSION", "TRANSPORT", "HTTP", "CERTIFICATE", "ID"}}
	for _, m := range members {
		lag, contact, certificate := "", "", "" // unknown
		if m.Lag != nil {
			lag = strconv.FormatInt(*m.Lag, 10)
		}
		if m.LastContactMillis != nil {
			contact = roundContact(time.Duration(*m.LastContactMillis) * time.Millisecond).String()
		}
		if m.CertificateExpires != nil {
			certificate = day(*m.CertificateExpires)
		}
		t.rows = append(t.rows, []string{m.Name, m.Role, m.State, lag, contact, m.Version, m.TransportAddress, m.HTTPAddress, certificate, m.ID})
	}
	return t
}

// roundContact drops the milliseconds from a second on.
func roundContact(d time.Duration) time.Duration {
	if d < time.Second {
		return d
	}
	return d.Truncate(time.Second)
}

func (p *program) nodeJoinTokenCommand(f *clientFlags) *cobra.Command {
	var ttl apiTime
	cmd := &cobra.Command{
		Use:   "join-token",
		Short: "Create a token that lets one new node join",
		Long: `Create a token that lets one new node join the cluster. Only the token is printed
to stdout:

    jeton node join-token > token
    jeton start --join-file token      # on the new node`,
		Args: cobra.NoArgs,
	}
	cmd.Flags().Var(&ttl, "ttl", "how long the token is valid, such as 30m (default 24h)")
	output := outputFlag(cmd.Flags(), "value", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, _ []string) error {
		r := request{method: http.MethodPost, path: "/_jeton/join_token"}
		if ttl != "" {
			r.body = map[string]apiTime{"ttl": ttl}
		}
		var answer response.JoinToken
		if err := c.do(ctx, r, &answer); err != nil {
			return err
		}
		fmt.Fprintf(p.stderr, "valid for one node, until %s\n", answer.Expires.Local().Format(time.RFC3339))
		if here := node.LocalOnlyAddresses(answer.Value); len(here) > 0 {
			fmt.Fprintf(p.stderr, "warning: other machines cannot connect to %s. To let them join, start that node with an address of its machine, such as -E network.host=_site_, and create another token\n", strings.Join(here, ", "))
		}
		return p.print(output, answer, text(visible(answer.Value)+"\n"))
	})
	return cmd
}

const afterRemoval = `The removed node deletes its keys and its copy of the cluster's state as soon as it
reaches another node. If it never does, or if you no longer control its machine, its
disk still has the join secret and the key of the cluster's CA. Then first replace
cluster.join_secret on every node, and after that the CA, with 'jeton ca rotate'. In
the other order, the machine could join again and get the new key.
`

func (p *program) nodeRemoveCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "remove NAME",
		Short: "Remove a member from the cluster permanently",
		Long: `Remove a member from the cluster permanently, running or not. It can join again
only with an empty data directory and a new token.

` + afterRemoval,
		Args: cobra.ExactArgs(1),
	}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		if err := c.do(ctx, request{method: http.MethodDelete, path: nodePath(args[0])}, nil); err != nil {
			return err
		}
		if err := p.changedTo(output, args[0], "removed", args[0]+" was removed from the cluster"); err != nil {
			return err
		}
		_, _ = fmt.Fprint(p.stderr, afterRemoval) // the node is removed even if this advice is lost
		return nil
	})
	return cmd
}

func (p *program) nodeLeaveCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "leave",
		Short: "Remove the node at --url from the cluster permanently, and stop it",
		Long: `Remove the node at --url from the cluster permanently, and stop it. The node deletes
its keys and its copy of the cluster's state, but not its config directory. If you no
longer control the machine afterwards, replace cluster.join_secret on the other nodes.`,
		Args: cobra.NoArgs,
	}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, _ []string) error {
		if c.nodes > 1 {
			return usageErrorf("give the address of one node, the one to remove, with --url")
		}
		if err := c.do(ctx, request{method: http.MethodPost, path: "/_jeton/nodes/_local/_leave"}, nil); err != nil {
			return err
		}
		at := c.base.String()
		return p.changedTo(output, at, "leaving", "the node at "+at+" is leaving the cluster and will stop")
	})
	return cmd
}

func (p *program) nodePromoteCommand(f *clientFlags) *cobra.Command {
	return p.nodeVoteCommand(f, "promote", "voter", " will be a voter as soon as it has caught up", &cobra.Command{
		Use:   "promote NAME",
		Short: "Make a read replica a voter again",
		Long:  "Make a read replica a voter again, as soon as it has caught up. Other members stay as they are.",
	})
}

func (p *program) nodeDemoteCommand(f *clientFlags) *cobra.Command {
	return p.nodeVoteCommand(f, "demote", "replica", " is now a read replica", &cobra.Command{
		Use:   "demote NAME",
		Short: "Make a member a read replica, which does not vote",
		Long: `Make a member a read replica. It answers every request as before, but it does not
vote and cannot lead until it is promoted. A leader first hands leadership to another
voter. The command fails while too few of the other voters answer.`,
	})
}

func (p *program) nodeVoteCommand(f *clientFlags, verb, role, done string, cmd *cobra.Command) *cobra.Command {
	cmd.Args = cobra.ExactArgs(1)
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		result := verb + "d"
		if c.member(ctx, args[0]).Role == role {
			result, done = "unchanged", " is already a "+role
		}
		if err := c.do(ctx, request{method: http.MethodPost, path: nodePath(args[0]) + "/_" + verb}, nil); err != nil {
			return err
		}
		return p.changedTo(output, args[0], result, args[0]+done)
	})
	return cmd
}

func (p *program) nodeTransferLeadershipCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "transfer-leadership [NAME]",
		Short: "Make a member the leader, by default the most up-to-date voter",
		Args:  cobra.MaximumNArgs(1),
	}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		r := request{method: http.MethodPost, path: "/_jeton/leadership/_transfer"}
		name, result, done := strings.Join(args, ""), "transferred", "leadership was transferred"
		if name != "" {
			r.body = map[string]string{"node": name}
			if c.member(ctx, name).Leader {
				result, done = "unchanged", name+" is already the leader"
			}
		}
		if err := c.do(ctx, r, nil); err != nil {
			return err
		}
		return p.changedTo(output, name, result, done)
	})
	return cmd
}

func (p *program) nodeCACommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ca",
		Short: "Print the certificate of the cluster's own CA for clients, and during a rotation also the other CA's",
		Args:  cobra.NoArgs,
	}
	output := outputFlag(cmd.Flags(), "pem", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, _ []string) error {
		ca, err := c.ca(ctx)
		if err != nil {
			return err
		}
		return p.print(output, ca, text(safetext.Lines(ca.Certificates)))
	})
	return cmd
}
