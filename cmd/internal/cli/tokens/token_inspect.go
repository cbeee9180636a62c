package tokens

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

func tokenInspectCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var allNodes bool
	cmd := &cobra.Command{
		Use:   "inspect ACCOUNT",
		Short: "Identify a leaked secret, or compare an account's tokens on the nodes",
		Long: `With --value-file, show which token a secret belongs to, whether it is valid, and when it was last used.
The file may be a text with several secrets, such as a mail or a log, of up to 64 KiB.

With an account, show its tokens as each node reports them, side by side. With --all-nodes,
a file token whose entries differ shows "differs #N". Nodes with the same number have equal entries.`,
		Args: cobra.MatchAll(cobra.ExactArgs(1), func(cmd *cobra.Command, args []string) error {
			if len(cli.SplitName(args)) == 2 {
				return cli.UsageErrorf("this is the name of one token; did you mean 'jeton token show'?")
			}
			return cli.AccountArg(cmd, args)
		}),
	}
	cmd.Flags().BoolVar(&allNodes, "all-nodes", false, "ask every node at its publish address, not only the one at --url")
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		view := viewOne
		if allNodes {
			view = viewAll
		}
		nodes, err := view(ctx, c, args[0])
		if err != nil {
			return err
		}
		for _, n := range nodes {
			defer n.stop()
			if !n.answers {
				p.Partialf("jeton: no response from %s: %v", n.name, n.err)
			}
		}
		if !slices.ContainsFunc(nodes, func(n *nodeView) bool { return n.answers }) {
			return errors.New("no node answered at its publish address; leave out --all-nodes to ask only the node at --url")
		}
		if !slices.ContainsFunc(nodes, func(n *nodeView) bool { return n.next != "" || len(n.report.Files.ByName) > 0 }) {
			if err := c.MissingAccount(ctx, args[0]); err != nil {
				return err
			}
		}
		var files *jetonclient.FileComparison
		if allNodes {
			files, err = compareFiles(ctx, c, args[0], nodes)
			defer noteFiles(p, nodes, files, err)
		}
		if output.Value == "json" {
			return writeViewsJSON(p.Stdout, args[0], nodes, files)
		}
		return writeViews(p.Stdout, nodes)
	})
	return cmd
}

// inspectTimeout bounds the wait for a node's first token.
const inspectTimeout = 10 * time.Second

// nodeView is a cursor over the tokens of an account that one node reports, in the order of
// their names.
type nodeView struct {
	name, address string
	answers       bool
	next          string                  // the index token at the cursor; "" at the end
	report        jetonclient.TokenReport // known at the end, but its Node at the first token
	err           error                   // known at the end
	differs       map[string]string       // the table's cell for each file token that differs
	notCompared   bool                    // its file tokens are known only by name

	pull func() (string, bool)
	stop func()
}

// viewOne asks the node at --url.
func viewOne(ctx context.Context, c *cli.Client, account string) ([]*nodeView, error) {
	v := &nodeView{}
	v.open(ctx, c, account)
	v.address = c.Base().Host
	v.name = cmp.Or(v.name, v.address)
	return []*nodeView{v}, v.err
}

// viewAll asks every member of the cluster at its publish address. It is no error if one
// does not answer.
func viewAll(ctx context.Context, c *cli.Client, account string) ([]*nodeView, error) {
	list, err := c.API.Members(ctx)
	if err != nil {
		return nil, c.Explained(err)
	}
	views := make([]*nodeView, len(list.Nodes))
	var wg sync.WaitGroup
	for i, m := range list.Nodes {
		node, err := c.At(m.HTTPAddress)
		views[i] = &nodeView{name: m.Name, address: m.HTTPAddress, err: err, stop: func() {}}
		if err == nil {
			wg.Go(func() { views[i].open(ctx, node, account) })
		}
	}
	wg.Wait()
	return views, nil
}

// open sends the request and reads up to the first token.
func (v *nodeView) open(ctx context.Context, c *cli.Client, account string) {
	ctx, cancel := context.WithCancelCause(ctx)
	timeout := time.AfterFunc(inspectTimeout, func() { cancel(context.DeadlineExceeded) })
	defer timeout.Stop()
	v.pull, v.stop = iter.Pull(func(yield func(string) bool) {
		defer cancel(nil)
		v.err = c.TokenNames(ctx, account, &v.report, yield)
	})
	v.next, _ = v.pull()
	v.name, v.answers = cmp.Or(v.report.Node, v.name), v.err == nil
}

// advance moves the cursor. It fails if the response ends early, because the tokens that
// were not read would seem to be missing on the node.
func (v *nodeView) advance() error {
	if v.next, _ = v.pull(); v.err != nil {
		return fmt.Errorf("the tokens of %s are incomplete: %w", v.name, v.err)
	}
	return nil
}

// writeViews writes a table with a row for each token, and a column for each node.
func writeViews(w io.Writer, nodes []*nodeView) error {
	header := []string{"TOKEN", "TYPE"}
	for _, n := range nodes {
		header = append(header, n.name)
	}
	t := cli.NewTableWriter(w, header)
	add := func(name, kind string, has func(*nodeView) bool) error {
		row := []string{name, kind}
		for _, n := range nodes {
			switch {
			case !n.answers:
				row = append(row, "?")
			case has(n) && kind == "file" && n.notCompared:
				row = append(row, "not compared")
			case has(n) && kind == "file" && n.differs[name] != "":
				row = append(row, n.differs[name])
			case has(n):
				row = append(row, "yes")
			default:
				row = append(row, "-")
			}
		}
		return t.Add(row)
	}
	for name := lowestNext(nodes); name != ""; name = lowestNext(nodes) {
		err := add(name, "cluster", func(n *nodeView) bool { return n.next == name })
		for _, n := range nodes {
			if err == nil && n.next == name {
				err = n.advance()
			}
		}
		if err != nil {
			return err
		}
	}
	files := map[string]struct{ Nodes []string }{}
	for _, n := range nodes {
		maps.Copy(files, n.report.Files.ByName)
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := add(name, "file", func(n *nodeView) bool { _, has := n.report.Files.ByName[name]; return has }); err != nil {
			return err
		}
	}
	return t.Flush()
}

// lowestNext returns the first name at any cursor, or "" if all are at their end.
func lowestNext(nodes []*nodeView) (name string) {
	for _, n := range nodes {
		if n.next != "" && (name == "" || n.next < name) {
			name = n.next
		}
	}
	return name
}

func writeViewsJSON(w io.Writer, account string, nodes []*nodeView, files *jetonclient.FileComparison) error {
	j := cli.NewJSONWriter(w)
	j.Open("", "{}")
	err := j.Value("service_account", account)
	if files != nil {
		err = cmp.Or(err, j.Value("file_comparison", files))
	}
	j.Open("nodes", "[]")
	for _, n := range nodes {
		if err == nil {
			err = n.writeJSON(j)
		}
	}
	if err != nil {
		return err
	}
	return j.Finish()
}

func (v *nodeView) writeJSON(j *cli.JSONWriter) error {
	j.Open("", "{}")
	defer j.Close()
	err := cmp.Or(j.Value("name", v.name), j.Value("address", v.address), j.Value("answers", v.answers))
	if !v.answers {
		err = cmp.Or(err, j.Value("error", v.err.Error()))
	}
	j.Open("tokens", "[]")
	for err == nil && v.next != "" {
		err = cmp.Or(j.Value("", v.next), v.advance())
	}
	if err != nil {
		return err
	}
	j.Close()
	return j.Value("file_tokens", append([]string{}, slices.Sorted(maps.Keys(v.report.Files.ByName))...)) // [] and not null
}
