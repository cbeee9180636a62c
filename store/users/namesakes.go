package users

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/auth/files"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/text/shell"
	"jeton/model/account"
)

// A node's files can have the name of a replicated token, user or role, because the offline tools cannot see the
// cluster. The entry in the file then outlives every change of the replicated record.

// checkNewUser refuses to create a user that this node's file has. An existing user can still be changed.
func (s *Service) checkNewUser(ctx context.Context, name string) error {
	if _, inFile := s.core.Directory.FileUser(name); !inFile {
		return nil
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return err
	}
	if _, exists := state.User(name); exists {
		return nil
	}
	return &auth.NameInFileError{Name: name, File: files.ComparedUsers, Node: s.core.Peers.Self().Name, Remedy: removal(files.ComparedUsers, name)}
}

// CheckNewRole is checkNewUser for a role. fresh returns the state in which it may exist.
func CheckNewRole(ctx context.Context, core *auth.Core, name string, fresh func(context.Context) (*fsm.State, error)) error {
	if _, inFile := core.Directory.FileRoles().Lookup(name); !inFile {
		return nil
	}
	state, err := fresh(ctx)
	if err != nil {
		return err
	}
	if _, exists := state.Role(name); exists {
		return nil
	}
	return &auth.NameInFileError{Name: name, File: files.ComparedRoles, Node: core.Peers.Self().Name, Remedy: removal(files.ComparedRoles, name)}
}

// removal says how to take a user or a role out of its file.
func removal(file, name string) string {
	if file == files.ComparedUsers {
		return "run `" + shell.CommandWithFlags("jeton users userdel", "", name) + "`"
	}
	return "remove it from that file"
}

// maxNamesakes keeps the header of a bulk deletion short.
const maxNamesakes = 5

// reportNamesakes follows a request that takes access away from users or roles. It reports the nodes whose file has
// one of the names, or may have. The node asks, and not its caller, whose own credential may be invalid by now.
func (s *Service) reportNamesakes(ctx context.Context, file string, names ...string) {
	report := auth.ReportOf(ctx)
	if report == nil || len(names) == 0 {
		return
	}
	timeout := auth.AskTimeout
	if c, revoked := report.Confirmation(); revoked && c.Confirmed < c.Members {
		timeout = auth.UnreachableTimeout
	}
	responses := peer.AskAll[files.Digests](ctx, s.core.Peers.Ask, timeout, files.CompareTopic, []byte(rand.Text()))
	var sentences []string
	for _, name := range names {
		var nodes []string
		for _, r := range responses {
			if r.Value.Files[file][name] != nil {
				nodes = append(nodes, r.Name)
			}
		}
		if nodes != nil && len(sentences) < maxNamesakes {
			sentences = append(sentences, fmt.Sprintf("[%s] is in the file %s on %s, and still works there: %s on each of those nodes",
				name, file, strings.Join(slices.Sorted(slices.Values(nodes)), ", "), removal(file, name)))
		}
	}
	if missing := responses.Missing(); missing != nil {
		sentences = append(sentences, fmt.Sprintf("%s did not answer, and may have the same name in the file %s: repeat this when all nodes answer",
			strings.Join(slices.Sorted(slices.Values(missing)), ", "), file))
	}
	report.SetNamesakes(strings.Join(sentences, ". "))
}

// reportFileUser is reportNamesakes for a user. No file can have a reserved one.
func (s *Service) reportFileUser(ctx context.Context, name string) {
	if _, reserved := account.LookupReservedUser(name); !reserved {
		s.reportNamesakes(ctx, files.ComparedUsers, name)
	}
}
