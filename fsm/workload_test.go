package fsm

import (
	"encoding/json"
	"slices"
	"testing"
)

func signingKeys(thumbprints ...string) (keys []IssuerKey) {
	for _, thumbprint := range thumbprints {
		keys = append(keys, IssuerKey{Thumbprint: thumbprint, JWK: json.RawMessage(`{"kty":"EC"}`)})
	}
	return keys
}

// putCI puts the issuer "ci" with the new id, after the changes.
func putCI(id string, changes ...func(*Issuer)) *PutIssuer {
	c := &PutIssuer{Issuer: Issuer{Name: "ci", ID: id, URL: "https://ci.example", Created: 1}}
	for _, change := range changes {
		change(&c.Issuer)
	}
	return c
}

// putMain puts the trust "main" of the worker with the new id, after the changes.
func putMain(id string, changes ...func(*Trust)) *PutTrust {
	c := &PutTrust{Trust: Trust{Account: worker, Name: "main", ID: id, Issuer: "ci", Claims: map[string]string{"ref": "main"}}}
	for _, change := range changes {
		change(&c.Trust)
	}
	return c
}

func putWorker() *PutServiceAccount {
	return &PutServiceAccount{Account: ServiceAccount{Name: worker, CreatedAt: 1}}
}

// trusting has the worker, the issuer "ci" with the key "k1", and the trust "main".
func trusting(t *testing.T) *story {
	s := newStory(t)
	s.mustDo(bootstrap(), putWorker(), putCI("i1"), putMain("t1"))
	s.mustDo(s.fetched(10, "k1"))
	return s
}

func (s *story) ci() *Issuer {
	i, _ := s.Current().Issuer("ci")
	return i
}

// mainID is the ID of the trust "main", or "" without it.
func (s *story) mainID() string {
	if t, there := s.Current().Trust(worker, "main"); there {
		return t.ID
	}
	return ""
}

func (s *story) fetched(now int64, thumbprints ...string) *SetIssuerKeys {
	return &SetIssuerKeys{Name: "ci", ID: s.ci().ID, Version: s.ci().Version, Keys: signingKeys(thumbprints...), Now: now}
}

func TestAnIssuerKeepsItsIDAndKeysUnlessAChangeConcernsThem(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Issuer)
		code   Code
		id     string
		keys   int
	}{
		"nothing":      {func(*Issuer) {}, Unchanged, "i1", 1},
		"CA":           {func(i *Issuer) { i.CA = "pem" }, Replaced, "i1", 1},
		"audience":     {func(i *Issuer) { i.Audience = "other" }, Replaced, "i2", 1},
		"keys' URL":    {func(i *Issuer) { i.JWKSURL = "https://ci.example/keys" }, Replaced, "i1", 0},
		"URL":          {func(i *Issuer) { i.URL += "/other" }, Replaced, "i2", 0},
		"pasted":       {func(i *Issuer) { i.Pasted, i.Keys = true, signingKeys("a", "b") }, Replaced, "i1", 2},
		"keys, unsaid": {func(i *Issuer) { i.Keys = signingKeys("a", "b") }, Unchanged, "i1", 1},
	} {
		s := trusting(t)
		want(t, name+": outcome", s.do(putCI("i2", c.change)), c.code)
		want(t, name+": id", s.ci().ID, c.id)
		want(t, name+": keys", len(s.ci().Keys), c.keys)
	}
}

func TestASlowFetchDoesNotBringBackAWithdrawnKey(t *testing.T) {
	s := trusting(t)
	slow := s.fetched(11, "k1")
	s.mustDo(s.fetched(12, "k2"))
	want(t, "after a later fetch", s.do(slow), Changed)

	slow = s.fetched(13, "k2")
	s.do(putCI("i2", func(i *Issuer) { i.JWKSURL = "https://ci.example/keys" }))
	want(t, "after a change of the source", s.do(slow), Changed)
	want(t, "keys", len(s.ci().Keys), 0)
}

func TestAKeyThatIsPublishedAgainIsANewKey(t *testing.T) {
	s := trusting(t)
	added := func() int64 {
		k, _ := s.ci().Key("k1")
		return k.Added
	}
	s.mustDo(s.fetched(20, "k2", "k1"))
	want(t, "while it stays", added(), 10)
	want(t, "the same keys in another order", s.ci().HasKeys(signingKeys("k1", "k2")), true)
	s.mustDo(s.fetched(30, "k2"))
	s.mustDo(s.fetched(40, "k1"))
	want(t, "after it was withdrawn", added(), 40)
}

func TestAFailedFetchKeepsTheKeysAndTheirAge(t *testing.T) {
	s := trusting(t)
	s.mustDo(&NoteIssuerFetch{Name: "ci", ID: "i1", Version: s.ci().Version, Error: "timeout", Now: 20})
	if i := s.ci(); len(i.Keys) != 1 || i.Confirmed != 10 || i.FetchError != "timeout" || i.FetchFailed != 20 {
		t.Errorf("after a failure: %+v", i)
	}
	s.mustDo(&NoteIssuerFetch{Name: "ci", ID: "i1", Version: s.ci().Version, Now: 30})
	if i := s.ci(); len(i.Keys) != 1 || i.Confirmed != 30 || i.FetchError != "" || i.FetchFailed != 0 {
		t.Errorf("after a confirmation: %+v", i)
	}
}

func TestATrustGetsANewIDWhenWhatItAdmitsChanges(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Trust)
		code   Code
		id     string
	}{
		"nothing":        {func(*Trust) {}, Unchanged, "t1"},
		"description":    {func(t *Trust) { t.Description = "deploys" }, Replaced, "t1"},
		"claims":         {func(t *Trust) { t.Claims["ref"] = "*" }, Replaced, "t2"},
		"no roles":       {func(t *Trust) { t.Roles = []string{} }, Replaced, "t2"},
		"single use":     {func(t *Trust) { t.SingleUse = true }, Replaced, "t2"},
		"unknown issuer": {func(t *Trust) { t.Issuer = "other" }, NoIssuer, "t1"},
		"other account":  {func(t *Trust) { t.Account = "apps/other" }, NotFound, "t1"},
	} {
		s := trusting(t)
		want(t, name+": outcome", s.do(putMain("t2", c.change)), c.code)
		want(t, name+": id", s.mainID(), c.id)
	}
}

func TestATrustIsRefusedIfItsIssuerChangedAfterValidation(t *testing.T) {
	s := trusting(t)
	c := putMain("t2", func(t *Trust) { t.Name = "second" })
	c.IssuerIf = Condition(s.ci().ETag())
	s.do(putCI("i2", func(i *Issuer) { i.Preset = "github" }))
	want(t, "outcome", s.do(c), Changed)
}

func TestANewAccountOrIssuerInheritsNoTrust(t *testing.T) {
	for _, c := range []struct{ gently, byForce, again Command }{
		{&DeleteIssuer{Name: "ci"}, &DeleteIssuer{Name: "ci", Force: true}, putCI("i2")},
		{&DeleteServiceAccount{Name: worker}, &DeleteServiceAccount{Name: worker, Force: true}, putWorker()},
	} {
		s := trusting(t)
		want(t, "without force", s.do(c.gently), HasTrusts)
		s.mustDo(c.byForce, c.again)
		want(t, "trust", s.mainID(), "")
	}
}

func TestARecordedUseDoesNotChangeTheVersionOfTheTrusts(t *testing.T) {
	s := trusting(t)
	before := s.Current().TrustsVersion()
	s.mustDo(&NoteTokenUses{Trusts: []TokenUse{{worker, "main", "t1", 7}, {worker, "main", "t1", 6}, {worker, "main", "t0", 9}}})
	trust, _ := s.Current().Trust(worker, "main")
	want(t, "last use", trust.LastUsed, 7)
	want(t, "version", s.Current().TrustsVersion(), before)
}

func exchange(id, digest string) *CreateOAuthToken {
	return &CreateOAuthToken{Token: pair(id, ann), SingleUse: &UsedJWT{Digest: digest, Until: 100}}
}

func TestASingleUseJWTIsExchangedOnceUntilItExpires(t *testing.T) {
	s := trusting(t)
	s.mustDo(exchange("1", "jwt"))
	want(t, "the same request again", s.do(exchange("1", "jwt")), Exists)
	s.mustDo(&PurgeExpired{Now: 99, UsedJWTs: []string{"jwt"}})
	want(t, "another request", s.do(exchange("2", "jwt")), Replayed)
	want(t, "tokens", ids(s.Current().OAuthTokens()), "1 ")
	s.mustDo(&PurgeExpired{Now: 100, UsedJWTs: []string{"jwt"}})
	want(t, "records after the purge", s.Current().Counts().UsedJWTs, 0)
}

func TestAConditionalChangeNeedsTheRecordThatItsProposerSaw(t *testing.T) {
	other := func(t *Trust) { t.Description = "other" }
	for name, c := range map[string]struct {
		etag        func(*State) string
		put, delete func(Condition) Command
	}{
		"role": {
			func(s *State) string { r, _ := s.Role("r"); return r.ETag() },
			func(c Condition) Command { return &PutRole{Role{"r", json.RawMessage(`{"a":1}`)}, c} },
			func(c Condition) Command { return &DeleteRole{"r", c} },
		},
		"account": {
			func(s *State) string { a, _ := s.ServiceAccount(worker); return a.ETag() },
			func(c Condition) Command {
				return &PutServiceAccount{ServiceAccount{Name: worker, Disabled: true, CreatedAt: 2}, c}
			},
			func(c Condition) Command { return &DeleteServiceAccount{worker, true, c} },
		},
		"issuer": {
			func(s *State) string { i, _ := s.Issuer("ci"); return i.ETag() },
			func(c Condition) Command {
				return &PutIssuer{Issuer: Issuer{Name: "ci", URL: "https://other.example"}, If: c}
			},
			func(c Condition) Command { return &DeleteIssuer{"ci", true, c} },
		},
		"trust": {
			func(s *State) string { t, _ := s.Trust(worker, "main"); return t.ETag() },
			func(c Condition) Command { return &PutTrust{Trust: putMain("t2", other).Trust, If: c} },
			func(c Condition) Command { return &DeleteTrust{worker, "main", c} },
		},
	} {
		s := trusting(t)
		s.mustDo(&PutRole{Role: Role{"r", json.RawMessage(`{}`)}})
		seen := Condition(c.etag(s.Current()))
		for i, step := range []struct {
			command Command
			code    Code
		}{
			{c.put(IfAbsent), PreconditionFailed},
			{c.put(seen), Replaced},
			{c.put(seen), PreconditionFailed},
			{c.delete(seen), PreconditionFailed},
			{c.delete(IfPresent), OK},
			{c.put(IfPresent), PreconditionFailed},
			{c.put(seen), PreconditionFailed},
			{c.put(IfAbsent), OK},
		} {
			if code := s.do(step.command); code != step.code {
				t.Errorf("%s, step %d: %s, want %s", name, i, code, step.code)
			}
		}
	}
}

// A log replays to the same outcomes only if these stay.
func TestETagsAndGuardsArePartOfTheFormat(t *testing.T) {
	digests := []string{
		goldenRole.ETag(), goldenAccount.ETag(), goldenIssuer.ETag(), goldenTrust.ETag(),
		goldenSnapshot().state.Guard([]string{worker, "apps/missing"}, []string{"<role>", "missing"}).Digest,
	}
	text, _ := json.Marshal(digests)
	wantGolden(t, "testdata/digests.json", text)
}

func importedAs(name string, key byte) ServiceToken {
	return ServiceToken{Account: worker, Name: name, ID: "id-" + name, Hash: ImportedHash(KeySum{key}, "id-"+name)}
}

func importOf(tokens ...ServiceToken) *ImportServiceTokens {
	return &ImportServiceTokens{Tokens: tokens, UserManaged: []string{worker}}
}

// holder is the name of the token that has the imported key, or "".
func (s *story) holder(key byte) string {
	if t, there := s.Current().ImportedToken(KeySum{key}); there {
		return t.Name
	}
	return ""
}

func TestAnImportAddsAllTokensOrNone(t *testing.T) {
	s := trusting(t)
	s.mustDo(importOf(importedAs("a", 1)))
	for what, c := range map[string]struct {
		second ServiceToken
		code   Code
	}{
		"a name that is taken": {importedAs("a", 3), Exists},
		"a key that is taken":  {importedAs("c", 1), KeyTaken},
		"a name twice":         {importedAs("b", 3), Exists},
		"a key twice":          {importedAs("c", 2), KeyTaken},
		"a native hash":        {token(worker, "c"), Incomplete},
	} {
		want(t, what, s.do(importOf(importedAs("b", 2), c.second)), c.code)
		wantNames(t, s.Current(), worker, "a")
		wantIndexed(t, s.Current())
	}
	want(t, "without the account", s.do(&ImportServiceTokens{Tokens: []ServiceToken{importedAs("b", 2)}, UserManaged: []string{"apps/gone"}}), NotFound)
	want(t, "the same again", s.do(importOf(importedAs("a", 1))), Unchanged)
	s.mustDo(importOf(importedAs("a", 1), importedAs("b", 2)))
	want(t, "holders", s.holder(1)+s.holder(2), "ab")
}

// The entries of one index share a draft, which modifies the tokens in place.
func TestARefusedImportLeavesNothingInItsBatch(t *testing.T) {
	s := trusting(t)
	var entries [][]byte
	for i, c := range []Command{
		importOf(importedAs("a", 1)), &CreateServiceToken{Token: token(worker, "n")}, importOf(importedAs("b", 2), importedAs("c", 1)),
	} {
		entries = append(entries, encode(t, Proposal{ID: tokenName(i), Command: c}))
	}
	if err := s.Apply(s.Index()+1, entries...); err != nil {
		t.Fatal(err)
	}
	wantNames(t, s.Current(), worker, "a", "n")
	wantIndexed(t, s.Current())
}

func TestAnImportedKeyIsFoundUntilItIsNoSecretOfItsToken(t *testing.T) {
	s := trusting(t)
	s.mustDo(importOf(importedAs("a", 1)), &RotateServiceToken{Account: worker, Name: "a", ID: "id-a", Hash: "native", PreviousUntil: 9})
	want(t, "in the grace period", s.holder(1), "a")
	want(t, "importing it again", s.do(importOf(importedAs("a", 1))), Unchanged)
	want(t, "importing it elsewhere", s.do(importOf(importedAs("b", 1))), KeyTaken)
	s.mustDo(&RotateServiceToken{Account: worker, Name: "a", ID: "id-a", Hash: "next", PreviousUntil: 9})
	want(t, "after the next rotation", s.holder(1), "")
}

func TestARenewalDoesNotExtendThePreviousSecret(t *testing.T) {
	s, narrow := trusting(t), token(worker, "a")
	narrow.Expires, narrow.Roles = 100, []string{}
	s.mustDo(&CreateServiceToken{Token: narrow}, &RotateServiceToken{Account: worker, Name: "a", Hash: "new", PreviousUntil: 150, Expires: new(int64(500))})
	got, _ := s.Current().ServiceToken(worker, "a")
	if got.Expires != 500 || got.Previous.Until != 100 || got.Roles == nil {
		t.Errorf("%+v with the roles %#v", got, got.Roles)
	}
}

// restoreBackup restores what a backup of the state holds.
func (s *story) restoreBackup(backup *State, bringBack bool) Code {
	id := tokenName(int(s.Index()))
	s.mustDo(&StageRestore{Stage: id, Records: slices.Collect(backup.Restorables)})
	return s.do(&CommitRestore{
		ID: id, Stage: id, Chunks: 1, Digest: ChainDigest("", ""), Records: backup.Counts(),
		Source: BackupSource{ClusterUUID: backup.Cluster().UUID}, BringBack: bringBack, Reserved: "elastic",
	})
}

func TestARestoreReportsWhatStaysRevokedAndCanBringItBack(t *testing.T) {
	s := trusting(t)
	s.mustDo(importOf(importedAs("a", 1)))
	backup := s.Current()
	s.mustDo(&DeleteIssuer{Name: "ci", Force: true}, &DeleteServiceToken{Account: worker, Name: "a"}, exchange("1", "jwt"))

	want(t, "restore", s.restoreBackup(backup, false), OK)
	var revoked []string
	for _, l := range s.Current().Restored().Listings {
		if l.What == StaysRevoked {
			revoked = append(revoked, l.Kind+" "+l.Names[0])
		}
	}
	if !slices.Equal(revoked, []string{"service_token apps/worker/a", "issuer ci", "trust apps/worker/main"}) {
		t.Errorf("revoked: %q", revoked)
	}

	want(t, "bring back", s.restoreBackup(backup, true), OK)
	want(t, "trust", s.mainID(), "t1")
	want(t, "holder", s.holder(1), "a")
	want(t, "fetched keys", len(s.ci().Keys), 0)
	want(t, "the used JWT", s.do(exchange("2", "jwt")), Replayed)
}

func TestARestoreIntoANewClusterBringsTheSettingsThatAreUnsetThere(t *testing.T) {
	old := trusting(t)
	old.mustDo(&PutSettings{Issuer: new("https://old.example"), Audiences: &[]string{"old"}}, exchange("1", "jwt"))
	old.do(putCI("i1", func(i *Issuer) { i.Pasted, i.Keys = true, signingKeys("a") }))
	s, founding := newStory(t), bootstrap()
	founding.Cluster.UUID = "new"
	s.mustDo(founding, &PutSettings{Audiences: &[]string{"new"}})

	want(t, "restore", s.restoreBackup(old.Current(), false), OK)
	if got := s.Current().TokenSettings(); got.Issuer != "https://old.example" || !slices.Equal(got.Audiences, []string{"new"}) {
		t.Errorf("settings %+v", got)
	}
	want(t, "trust", s.mainID(), "t1")
	want(t, "pasted keys", s.ci().HasKeys(signingKeys("a")), true)
	want(t, "the used JWT", s.do(exchange("2", "jwt")), Replayed)

	s.mustDo(&PutSettings{Issuer: new("")})
	want(t, "second restore", s.restoreBackup(old.Current(), false), OK)
	want(t, "a setting that was reset", s.Current().TokenSettings().Issuer, "")
}

func TestABackupWithTheSameKeyTwiceIsRefused(t *testing.T) {
	s := trusting(t)
	backup := *s.Current()
	backup.putServiceToken(new(importedAs("a", 1)))
	backup.putServiceToken(new(importedAs("b", 1)))
	want(t, "outcome", s.restoreBackup(&backup, true), Incomplete)
}
