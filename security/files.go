package security

import (
	"context"
	"encoding/json"
	"errors"
	"path"
	"strings"
	"time"

	"jeton/internal/fanout"
	"jeton/internal/filecompare"
	"jeton/security/account"
	"jeton/security/token"
)

// CompareFiles says where the nodes' own files differ, by a comparison that is at most maxAge old.
// Unless principal is empty, it reports only that account's tokens. Entries are named only to a
// caller who may list their kind. It needs no leader.
func (s *authService) CompareFiles(ctx context.Context, who Identity, principal string, maxAge time.Duration) (filecompare.FileComparison, error) {
	if err := s.core.Authorize(ctx, who, account.ActionNodesInfo); err != nil {
		return filecompare.FileComparison{}, err
	}
	result := s.core.fileComparer.Compare(ctx, maxAge, func(ctx context.Context, key []byte) fanout.Responses[filecompare.Digests] {
		return ask[filecompare.Digests](ctx, s.core.peers, filecompare.Topic, key)
	})
	maySee := map[string]bool{
		filecompare.Tokens:    who.May(account.ActionGetServiceCredentials) && !s.core.requireTLS,
		filecompare.Users:     who.May(account.ActionGetUser),
		filecompare.UserRoles: who.May(account.ActionGetUser),
		filecompare.Roles:     who.May(account.ActionGetRole),
	}
	if principal != "" && !maySee[filecompare.Tokens] { // the counts would describe that account
		err := s.core.Authorize(ctx, who, account.ActionGetServiceCredentials)
		if err == nil {
			err = s.core.CheckTLS(featureCredentials)
		}
		if err != nil {
			return filecompare.FileComparison{}, err
		}
		maySee[filecompare.Tokens] = true
	}
	report := result.Report(principal, func(file string) bool { return maySee[file] })
	if maySee[filecompare.Tokens] {
		state := s.core.state.Current() // a fresh state would need a leader
		for _, e := range result.Tokens() {
			if _, replicated := state.ServiceToken(path.Dir(e.Name), path.Base(e.Name)); replicated {
				report.SharedNames = append(report.SharedNames, e)
			}
		}
	}
	return report, nil
}

// fileDigests answers filecompare.Topic. It digests the parsed entries, so comments and the order of
// lines do not count.
func (d *directory) fileDigests(_ context.Context, key []byte) ([]byte, error) {
	digests := filecompare.Digests{Unreadable: d.fileUsers.Unreadable()}
	if d.files.Unreadable() {
		digests.Unreadable = append(digests.Unreadable, filecompare.Tokens)
	}
	if d.fileRoles.Unreadable() {
		digests.Unreadable = append(digests.Unreadable, filecompare.Roles)
	}
	digests.Invalid = map[string]string{
		filecompare.Tokens:    d.files.Invalid().Describe(filecompare.Tokens),
		filecompare.Users:     d.fileUsers.Invalid(filecompare.Users).Describe(filecompare.Users),
		filecompare.UserRoles: d.fileUsers.Invalid(filecompare.UserRoles).Describe(filecompare.UserRoles),
		filecompare.Roles:     d.fileRoles.Invalid().Describe(filecompare.Roles),
	}
	tokens, users, roles := d.files.Current(), d.fileUsers.Current(), d.fileRoles.Current()
	for _, name := range tokens.All() {
		hash, _ := tokens.Lookup(path.Dir(name), path.Base(name))
		digests.Add(key, filecompare.Tokens, name, hash.Text())
	}
	for _, name := range users.Names() {
		u, _ := users.Lookup(name)
		digests.Add(key, filecompare.Users, name, u.Hash.Text())
		digests.Add(key, filecompare.UserRoles, name, strings.Join(u.Roles, "\n"))
	}
	for _, name := range roles.Names() {
		role, _ := roles.Lookup(name)
		content, err := json.Marshal(role)
		if err != nil {
			return nil, err
		}
		digests.Add(key, filecompare.Roles, name, string(content))
	}
	return json.Marshal(digests)
}

// topicFileValue asks a node whether its file has the token with this value.
const topicFileValue = "file_token_value"

func (s *Core) hasFileValue(ctx context.Context, value []byte) ([]byte, error) {
	b, _ := token.ParseBearer(string(value))
	hash, ok := s.directory.fileToken(b.Account(), b.Name)
	if !ok {
		return json.Marshal(false)
	}
	err := s.authenticator.verify(ctx, b.QualifiedName(), hash, b.Secret)
	if err != nil && !errors.Is(err, errInvalid) {
		return nil, err
	}
	return json.Marshal(err == nil)
}
