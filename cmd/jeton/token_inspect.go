package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"
)

func (p *program) tokenInspectCommand(f *clientFlags) *cobra.Command {
	var allNodes bool
	cmd := &cobra.Command{
		Use:   "inspect NAMESPACE/SERVICE",
		Short: "Find whose a leaked value is, or compare an account's tokens on the nodes",
		Long: `With --value-file, show whose a value is, whether it is valid, and when it was last used.

With an account, show its tokens as each node reports them, side by side.`,
		Args: cobra.MatchAll(cobra.ExactArgs(1), accountArg),
	}
	cmd.Flags().BoolVar(&allNodes, "all-nodes", false, "ask every node at its publish address, not only the one at --url")
	output := outputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		view := c.viewOne
		if allNodes {
			view = c.viewAll
		}
		nodes, err := view(ctx, args[0])
		if err != nil {
			return err
		}
		for _, n := range nodes {
			defer n.stop()
			if !n.answers {
				p.notef("jeton: no response from %s: %v", n.name, n.err)
			}
		}
		if !slices.ContainsFunc(nodes, func(n *nodeView) bool { return n.answers }) {
			return errors.New("no node answered at its publish address; leave out --all-nodes to ask only the node at --url")
		}
		if !slices.ContainsFunc(nodes, func(n *nodeView) bool { return n.next != "" || len(n.fileTokens) > 0 }) {
			if err := c.missingAccount(ctx, args[0]); err != nil {
				return err
			}
		}
		if output.value == "json" {
			return writeViewsJSON(p.stdout, args[0], nodes)
		}
		return writeViews(p.stdout, nodes)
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
	next          string              // the index token at the cursor; "" at the end
	fileTokens    map[string]struct{} // known at the end
	err           error               // known at the end

	pull func() (string, bool)
	stop func()
}

// viewOne asks the node at --url.
func (c *client) viewOne(ctx context.Context, account string) ([]*nodeView, error) {
	v := &nodeView{}
	v.open(ctx, c, account)
	v.address = c.base.Host
	v.name = cmp.Or(v.name, v.address)
	return []*nodeView{v}, v.err
}

// viewAll asks every member of the cluster at its publish address. It is no error if one
// does not answer.
func (c *client) viewAll(ctx context.Context, account string) ([]*nodeView, error) {
	list, err := c.members(ctx)
	if err != nil {
		return nil, err
	}
	views := make([]*nodeView, len(list.Nodes))
	var wg sync.WaitGroup
	for i, m := range list.Nodes {
		views[i] = &nodeView{name: m.Name, address: m.HTTPAddress}
		wg.Go(func() { views[i].open(ctx, c.at(m.HTTPAddress), account) })
	}
	wg.Wait()
	return views, nil
}

// open sends the request and reads up to the first token.
func (v *nodeView) open(ctx context.Context, c *client, account string) {
	ctx, cancel := context.WithCancelCause(ctx)
	timeout := time.AfterFunc(inspectTimeout, func() { cancel(context.DeadlineExceeded) })
	defer timeout.Stop()
	v.pull, v.stop = iter.Pull(func(yield func(string) bool) {
		defer cancel(nil)
		v.err = c.tokenNames(ctx, account, map[string]any{"node_name": &v.name, "file_tokens": &v.fileTokens}, yield)
	})
	v.next, _ = v.pull()
	v.answers = v.err == nil
}

// advance moves the cursor. It fails if the response ends early, because the tokens that
// were not read would seem to be missing on the node.
func (v *nodeView) advance() error {
	if v.next, _ = v.pull(); v.err != nil {
		return fmt.Errorf("the tokens of %s are incomplete: %w", v.name, v.err)
	}
	return nil
}

// tokenNames yields the sorted names of an account's index tokens until yield returns false.
// It decodes other members of the response into others.
func (c *client) tokenNames(ctx context.Context, account string, others map[string]any, yield func(string) bool) error {
	enough := errors.New("enough")
	err := c.readList(ctx, request{method: http.MethodGet, path: credentialPath(account)}, "tokens", others, func(r *jsonReader) error {
		return readMembers(r, func(name string, _ struct{}) error {
			if !yield(name) {
				return enough
			}
			return nil
		})
	})
	if errors.Is(err, enough) {
		return nil
	}
	return err
}

// writeViews writes a table with a row for each token, and a column for each node.
func writeViews(w io.Writer, nodes []*nodeView) error {
	header := []string{"TOKEN", "TYPE"}
	for _, n := range nodes {
		header = append(header, n.name)
	}
	t := newTableWriter(w, header)
	add := func(name, kind string, has func(*nodeView) bool) error {
		row := []string{name, kind}
		for _, n := range nodes {
			switch {
			case !n.answers:
				row = append(row, "?")
			case has(n):
				row = append(row, "yes")
			default:
				row = append(row, "-")
			}
		}
		return t.add(row)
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
	files := map[string]struct{}{}
	for _, n := range nodes {
		maps.Copy(files, n.fileTokens)
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := add(name, "file", func(n *nodeView) bool { _, has := n.fileTokens[name]; return has }); err != nil {
			return err
		}
	}
	return t.flush()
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

func writeViewsJSON(w io.Writer, account string, nodes []*nodeView) error {
	j := newJSONWriter(w)
	j.open("", "{}")
	err := j.value("service_account", account)
	j.open("nodes", "[]")
	for _, n := range nodes {
		if err == nil {
			err = n.writeJSON(j)
		}
	}
	if err != nil {
		return err
	}
	return j.finish()
}

func (v *nodeView) writeJSON(j *jsonWriter) error {
	j.open("", "{}")
	defer j.close()
	err := cmp.Or(j.value("name", v.name), j.value("address", v.address), j.value("answers", v.answers))
	if !v.answers {
		err = cmp.Or(err, j.value("error", v.err.Error()))
	}
	j.open("tokens", "[]")
	for err == nil && v.next != "" {
		err = cmp.Or(j.value("", v.next), v.advance())
	}
	if err != nil {
		return err
	}
	j.close()
	return j.value("file_tokens", append([]string{}, slices.Sorted(maps.Keys(v.fileTokens))...)) // [] and not null
}
