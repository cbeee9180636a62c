package record

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strconv"

	"jeton/cmd/internal/cli"
	"jeton/security/service"
)

// guardedService is the output of service show.
type guardedService struct {
	shown[service.Service]
	guards *service.Guards // nil if the node does not report guards
}

// guardsOf returns the guards of one service.
func guardsOf(ctx context.Context, c *cli.Client, name string) (*service.Guards, error) {
	all, err := c.API.Guards(ctx)
	if err != nil {
		return nil, unlessUnavailable(c.Explained(err))
	}
	own := &service.Guards{Complete: all.Complete, MissingNodes: all.MissingNodes, Guards: []service.Guard{}}
	for _, g := range all.Guards {
		if g.Service == name {
			own.Guards = append(own.Guards, service.Guard{
				Service: name, Name: g.Name, Node: g.Node, Address: g.Address, Since: cli.UnixMilli(g.Since),
				HasLease: g.HasLease, SuspendedUntil: cli.UnixMilli(g.SuspendedUntil), CachedCredentials: g.CachedCredentials,
			})
		}
	}
	return own, nil
}

// MarshalJSON adds the member guards to the node's description, if the service has any.
func (s guardedService) MarshalJSON() ([]byte, error) {
	if s.guards == nil || len(s.guards.Guards) == 0 {
		return s.JSON, nil
	}
	guards, err := json.Marshal(s.guards.Guards)
	return fmt.Appendf(nil, `%s,"guards":%s}`, s.JSON[:bytes.LastIndexByte(s.JSON, '}')], guards), err
}

func (s guardedService) writeGuards(w io.Writer) error {
	if s.guards == nil {
		return nil
	}
	if fmt.Fprintln(w); len(s.guards.Guards) == 0 {
		return cli.Text("No guard is known to be connected.\n")(w)
	}
	t := cli.Table{Header: []string{"GUARD", "NODE", "ADDRESS", "CONNECTED", "LEASE", "CACHED CREDENTIALS"}}
	for _, g := range s.guards.Guards {
		lease := cli.YesNo(g.HasLease)
		if g.SuspendedUntil != 0 {
			lease = "suspended until " + cli.Minute(g.SuspendedUntil)
		}
		t.Rows = append(t.Rows, []string{g.Name, g.Node, g.Address, cli.Minute(g.Since), lease, strconv.Itoa(g.CachedCredentials)})
	}
	return t.Write(w)
}
