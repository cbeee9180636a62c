package auth

import (
	"context"
	"encoding/json"
	"errors"
	"path"
	"strings"
	"time"

	"jeton/auth/files"
	"jeton/cluster/peer"
	"jeton/model/account"
	"jeton/model/token"
)

// CompareFiles says where the nodes' own files differ, by a comparison that is at most maxAge old.
// Unless principal is empty, it reports only that account's tokens. Entries are named only to a
// caller who may list their kind. It needs no leader.
func (s *Service) CompareFiles(ctx context.Context, who Identity, principal string, maxAge time.Duration) (files.FileComparison, error) {
	if err := s.core.Authorize(ctx, who, account.ActionNodesInfo); err != nil {
		return files.FileComparison{}, err
	}
	result := s.core.fileComparer.Compare(ctx, maxAge, func(ctx context.Context, key []byte) peer.Responses[files.Digests] {
		return Ask[files.Digests](ctx, s.core.Peers, files.CompareTopic, key)
	})
	maySee := map[string]bool{
		files.ComparedTokens:    who.May(account.ActionGetServiceCredentials) && !s.core.RequireTLS,
		files.ComparedUsers:     who.May(account.ActionGetUser),
		files.ComparedUserRoles: who.May(account.ActionGetUser),
		files.ComparedRoles:     who.May(account.ActionGetRole),
	}
	if principal != "" && !maySee[files.ComparedTokens] { // the counts would describe that account
		err := s.core.Authorize(ctx, who, account.ActionGetServiceCredentials)
		if err == nil {
			err = s.core.CheckTLS(FeatureCredentials)
		}
		if err != nil {
			return files.FileComparison{}, err
		}
		maySee[files.ComparedTokens] = true
	}
	report := result.Report(principal, func(file string) bool { return maySee[file] })
	if maySee[files.ComparedTokens] {
		state := s.core.State.Current() // a fresh state would need a leader
		for _, e := range result.Tokens() {
			if _, replicated := state.ServiceToken(path.Dir(e.Name), path.Base(e.Name)); replicated {
				report.SharedNames = append(report.SharedNames, e)
			}
		}
	}
	return report, nil
}

// fileDigests answers files.CompareTopic. It digests the parsed entries, so comments and the order of
// lines do not count.
func (d *Directory) fileDigests(_ context.Context, key []byte) ([]byte, error) {
	digests := files.Digests{Unreadable: d.fileUsers.Unreadable()}
	if d.files.Unreadable() {
		digests.Unreadable = append(digests.Unreadable, files.ComparedTokens)
	}
	if d.fileRoles.Unreadable() {
		digests.Unreadable = append(digests.Unreadable, files.ComparedRoles)
	}
	digests.Invalid = map[string]string{
		files.ComparedTokens:    d.files.Invalid().Describe(files.ComparedTokens),
		files.ComparedUsers:     d.fileUsers.Invalid(files.ComparedUsers).Describe(files.ComparedUsers),
		files.ComparedUserRoles: d.fileUsers.Invalid(files.ComparedUserRoles).Describe(files.ComparedUserRoles),
		files.ComparedRoles:     d.fileRoles.Invalid().Describe(files.ComparedRoles),
	}
	tokens, users, roles := d.files.Current(), d.fileUsers.Current(), d.fileRoles.Current()
	for _, name := range tokens.All() {
		hash, _ := tokens.Lookup(path.Dir(name), path.Base(name))
		digests.Add(key, files.ComparedTokens, name, hash.Text())
	}
	for _, name := range users.Names() {
		u, _ := users.Lookup(name)
		digests.Add(key, files.ComparedUsers, name, u.Hash.Text())
		digests.Add(key, files.ComparedUserRoles, name, strings.Join(u.Roles, "\n"))
	}
	for _, name := range roles.Names() {
		role, _ := roles.Lookup(name)
		content, err := json.Marshal(role)
		if err != nil {
			return nil, err
		}
		digests.Add(key, files.ComparedRoles, name, string(content))
	}
	return json.Marshal(digests)
}

// TopicFileValue asks a node whether its file has the token with this value.
const TopicFileValue = "file_token_value"

func (s *Core) hasFileValue(ctx context.Context, value []byte) ([]byte, error) {
	b, _ := token.ParseBearer(string(value))
	hash, ok := s.Directory.FileToken(b.Account(), b.Name)
	if !ok {
		return json.Marshal(false)
	}
	err := s.authenticator.verify(ctx, b.QualifiedName(), hash, b.Secret)
	if err != nil && !errors.Is(err, ErrInvalid) {
		return nil, err
	}
	return json.Marshal(err == nil)
}
