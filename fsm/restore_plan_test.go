package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// staged stages the records in one chunk, and returns the command that restores them as a
// backup of this cluster.
func (s *story) staged(records ...Restorable) *CommitRestore {
	s.t.Helper()
	s.mustDo(&StageRestore{Stage: "s", Digest: "d", Records: records})
	return &CommitRestore{
		ID: "r", Stage: "s", Chunks: 1, Digest: ChainDigest("", "d"), Records: s.Current().stage.records.Counts(),
		Now: 2 * hour, Reserved: "elastic", Source: BackupSource{ClusterUUID: bootstrap().Cluster.UUID},
	}
}

func TestChunksAreStagedOnceAndInOrder(t *testing.T) {
	s := bootstrapped(t)
	want(t, "the second chunk first", s.do(&StageRestore{Stage: "s", Seq: 1}), NotFound)
	s.mustDo(&StageRestore{Stage: "s", Digest: "a", Now: 1})
	want(t, "the first again", s.do(&StageRestore{Stage: "s"}), Unchanged)
	want(t, "the third", s.do(&StageRestore{Stage: "s", Seq: 2}), Incomplete)
	s.mustDo(&StageRestore{Stage: "s", Seq: 1, Digest: "b", Now: 2})
	staging, _ := s.Current().Staging()
	want(t, "staging", staging, Staging{ID: "s", Now: 2, Chunks: 2})
	want(t, "digest", s.Current().stage.Digest, ChainDigest(ChainDigest("", "a"), "b"))

	s.mustDo(&StageRestore{Stage: "other"})
	want(t, "a chunk of the replaced stage", s.do(&StageRestore{Stage: "s", Seq: 2}), NotFound)
}

func TestAStageIsNotDroppedIfItHasGrown(t *testing.T) {
	for _, chunks := range []int{0, 2} { // 0 matches any number
		s := bootstrapped(t)
		s.mustDo(&StageRestore{Stage: "s"}, &StageRestore{Stage: "s", Seq: 1})
		want(t, "another stage", s.do(&DropRestore{Stage: "other"}), NotFound)
		want(t, "as seen before the second chunk", s.do(&DropRestore{Stage: "s", Chunks: 1}), Changed)
		s.mustDo(&DropRestore{Stage: "s", Chunks: chunks})
		_, there := s.Current().Staging()
		want(t, "still staged", there, false)
		want(t, "again", s.do(&DropRestore{Stage: "s"}), NotFound)
	}
}

func TestARestoreIsCommittedOnceAndOnlyIfItIsComplete(t *testing.T) {
	s := bootstrapped(t)
	commit := s.staged(Restorable{User: new(user("ann"))})
	with := func(change func(*CommitRestore)) Code { c := *commit; change(&c); return s.do(&c) }
	want(t, "another stage", with(func(c *CommitRestore) { c.Stage = "other" }), NotFound)
	want(t, "a missing chunk", with(func(c *CommitRestore) { c.Chunks++ }), Incomplete)
	want(t, "another digest", with(func(c *CommitRestore) { c.Digest = "other" }), Incomplete)
	want(t, "a missing record", with(func(c *CommitRestore) { c.Records.Users++ }), Incomplete)
	s.mustDo(commit)
	want(t, "again", s.do(commit), Exists)
	want(t, "again with a new id", with(func(c *CommitRestore) { c.ID = "r2" }), NotFound)
}

func TestABackupIsForeignUnlessItSharesAnAncestor(t *testing.T) {
	s := bootstrapped(t)
	for i, step := range []struct {
		source  BackupSource
		foreign bool
		lineage string
	}{
		{BackupSource{ClusterUUID: "uuid"}, false, ""},
		{BackupSource{ClusterUUID: "b", Lineage: []string{"a"}}, true, "a b"},
		{BackupSource{ClusterUUID: "b"}, false, "a b"},
		{BackupSource{ClusterUUID: "c", Lineage: []string{"a"}}, false, "a b c"},
	} {
		want(t, "the outcome", s.restored(fmt.Sprint("r", i), step.source), OK)
		want(t, "foreign", s.Current().Restored().Foreign, step.foreign)
		want(t, "lineage", strings.Join(s.Current().Lineage(), " "), step.lineage)
	}
}

func TestARestoreMergesAndReportsEachRecord(t *testing.T) {
	type records = []Restorable
	type result struct {
		records records
		listed  string
	}
	tokenWith := func(hash Sensitive, expires, lastUsed int64) records {
		return records{{ServiceToken: &ServiceToken{Account: worker, Name: "t", Hash: hash, Expires: expires, LastUsed: lastUsed}}}
	}
	userWith := func(name, id string, password Sensitive, role string, disabled bool) records {
		u := &User{Name: name, ID: id, Password: password, Roles: []string{role}, Disabled: disabled}
		if password != "" {
			u.Writers = Writers{{Principal: "who set " + password.Reveal()}}
		}
		return records{{User: u}}
	}
	accountWith := func(role string, disabled bool) records {
		return records{{ServiceAccount: &ServiceAccount{Name: worker, Roles: []string{role}, Disabled: disabled}}}
	}
	roleWith := func(descriptor string) records { return records{{Role: new(role("r", descriptor))}} }
	privilegeWith := func(action string) records {
		return records{{ApplicationPrivilege: new(privilege("app", "p", action))}}
	}
	spent := pair("1", ann)
	spent.Refreshed = 1
	var (
		old, rotated, used, expired = tokenWith("old", 0, 0), tokenWith("new", 0, 0), tokenWith("old", 0, hour), tokenWith("old", 2*hour, 0)
		withAccount                 = slices.Concat(old, accountWith("a", false))
		fresh, over                 = records{{OAuthToken: new(pair("1", ann))}}, records{{OAuthToken: new(single("1", ann))}}
		refreshed                   = records{{OAuthToken: &spent}, {ReplacementPair: &ReplacementPair{ID: "1", At: 1}}}
		bob, disabledBob            = userWith("bob", "1", "old", "a", false), userWith("bob", "1", "old", "a", true)
		newBob                      = userWith("bob", "2", "new", "b", false)
		admin, newAdmin             = userWith("elastic", "1", "old", "a", false), userWith("elastic", "1", "new", "a", false)
	)
	for name, c := range map[string]struct {
		kind, name      string
		backup, present records
		plain           result // of a backup of this cluster
		asBackup        result // with BringBack, and of a foreign backup
	}{
		"a new token":      {KindServiceToken, worker + "/t", nil, old, result{nil, Dropped}, result{nil, Dropped}},
		"a used token":     {KindServiceToken, worker + "/t", old, used, result{used, ""}, result{used, ""}},
		"a deleted token":  {KindServiceToken, worker + "/t", old, nil, result{nil, StaysRevoked}, result{old, Returned}},
		"an expired token": {KindServiceToken, worker + "/t", expired, nil, result{nil, ""}, result{expired, Returned}},
		"a rotated token":  {KindServiceToken, worker + "/t", old, rotated, result{rotated, StaysAsIs}, result{old, Overwritten}},
		"a token of a deleted account": {KindServiceToken, worker + "/t", withAccount, old,
			result{accountWith("a", false), StaysRevoked}, result{withAccount, ""}},

		"an unchanged OAuth token": {KindOAuthToken, "native/ann/1", fresh, fresh, result{fresh, ""}, result{fresh, ""}},
		"a new OAuth token":        {KindOAuthToken, "native/ann/1", nil, refreshed, result{nil, Dropped}, result{nil, Dropped}},
		"a deleted OAuth token":    {KindOAuthToken, "native/ann/1", refreshed, nil, result{nil, StaysRevoked}, result{refreshed, Returned}},
		"an expired OAuth token":   {KindOAuthToken, "native/ann/1", over, nil, result{nil, ""}, result{over, Returned}},
		"a refreshed OAuth token":  {KindOAuthToken, "native/ann/1", fresh, refreshed, result{refreshed, StaysAsIs}, result{fresh, Overwritten}},

		"an unchanged user": {KindUser, "bob", bob, bob, result{bob, ""}, result{bob, ""}},
		"a new user":        {KindUser, "bob", nil, bob, result{nil, Dropped}, result{nil, Dropped}},
		"a deleted user":    {KindUser, "bob", bob, nil, result{nil, StaysRevoked}, result{bob, Returned}},
		"a recreated user":  {KindUser, "bob", bob, newBob, result{newBob, StaysAsIs}, result{bob, Overwritten}},
		"a disabled user":   {KindUser, "bob", bob, disabledBob, result{disabledBob, StaysAsIs}, result{bob, Overwritten}},
		"an enabled user":   {KindUser, "bob", disabledBob, bob, result{disabledBob, Overwritten}, result{disabledBob, Overwritten}},
		"a new password and role": {KindUser, "bob", bob, userWith("bob", "1", "new", "b", false),
			result{userWith("bob", "1", "new", "a", false), StaysAsIs}, result{bob, Overwritten}},

		"a new reserved user":     {KindUser, "elastic", nil, admin, result{admin, ""}, result{admin, ""}},
		"a new reserved password": {KindUser, "elastic", admin, newAdmin, result{newAdmin, StaysAsIs}, result{admin, Overwritten}},
		"a first reserved password": {KindUser, "elastic", userWith("elastic", "1", "", "a", false), admin,
			result{admin, StaysAsIs}, result{admin, ""}},
		"an enabled reserved user": {KindUser, "elastic", userWith("elastic", "1", "old", "a", true), admin,
			result{admin, StaysAsIs}, result{admin, ""}},

		"a disabled account": {KindServiceAccount, worker, accountWith("a", false), accountWith("b", true),
			result{accountWith("a", true), StaysAsIs}, result{accountWith("a", false), Overwritten}},
		"an enabled account": {KindServiceAccount, worker, accountWith("a", true), accountWith("b", false),
			result{accountWith("a", true), Overwritten}, result{accountWith("a", true), Overwritten}},
		"a deleted account": {KindServiceAccount, worker, accountWith("a", false), nil,
			result{accountWith("a", false), Returned}, result{accountWith("a", false), Returned}},
		"a new role":     {KindRole, "r", nil, roleWith(`{}`), result{nil, Dropped}, result{nil, Dropped}},
		"a deleted role": {KindRole, "r", roleWith(`{}`), nil, result{roleWith(`{}`), Returned}, result{roleWith(`{}`), Returned}},
		"a changed role": {KindRole, "r", roleWith(`{}`), roleWith(`{"a":1}`), result{roleWith(`{}`), Overwritten}, result{roleWith(`{}`), Overwritten}},
		"a deleted privilege": {KindApplicationPrivilege, "app/p", privilegeWith("a"), nil,
			result{privilegeWith("a"), Returned}, result{privilegeWith("a"), Returned}},
		"a changed privilege": {KindApplicationPrivilege, "app/p", privilegeWith("a"), privilegeWith("b"),
			result{privilegeWith("a"), Overwritten}, result{privilegeWith("a"), Overwritten}},

		"the time of the first OAuth token": {"", "", records{{OAuthSince: 1}}, nil, result{records{{OAuthSince: 1}}, ""}, result{records{{OAuthSince: 1}}, ""}},
		"another such time": {"", "", records{{OAuthSince: 1}}, records{{OAuthSince: 2}},
			result{records{{OAuthSince: 2}}, ""}, result{records{{OAuthSince: 2}}, ""}},
	} {
		for mode, expected := range map[string]result{"plain": c.plain, "bring back": c.asBackup, "foreign": c.asBackup} {
			t.Run(name+", "+mode, func(t *testing.T) {
				present := stateWith(c.present)
				present.cluster = &bootstrap().Cluster
				commit := bootstrapped(t).staged(c.backup...)
				if commit.BringBack = mode == "bring back"; mode == "foreign" {
					commit.Source.ClusterUUID = "other"
				}
				staged, _ := present.Try(&StageRestore{Stage: "s", Digest: "d", Records: c.backup})

				after, code := staged.Try(commit)

				want(t, "the outcome", code, OK)
				got, report := contentsOf(after), after.Restored()
				got.Cluster, got.Restored = nil, nil
				wantContents(t, got, contentsOf(stateWith(expected.records)))
				var listings []Listing
				if expected.listed != "" {
					listings = []Listing{{Kind: c.kind, What: expected.listed, Total: 1, Names: []string{c.name}}}
					if mode == "foreign" && expected.listed == Returned {
						listings[0].Names = nil
					}
				}
				ofKind := slices.DeleteFunc(slices.Clone(report.Listings), func(l Listing) bool { return l.Kind != c.kind })
				want(t, "listings", fmt.Sprint(ofKind), fmt.Sprint(listings))
				want(t, "counts", report.Counts, after.Counts())
				want(t, "the report", fmt.Sprint(report.ID, report.At, report.Source, report.BringBack),
					fmt.Sprint(commit.ID, commit.Now, commit.Source, commit.BringBack))
				password := PasswordKept
				if name == "a new reserved password" && mode != "plain" {
					password = PasswordFromBackup
				}
				want(t, "the reserved password", report.ReservedPassword, password)
			})
		}
	}
}

// stateWith returns a state that has only these records.
func stateWith(records []Restorable) *State {
	s, _ := (&State{cluster: &bootstrap().Cluster}).Try(&StageRestore{Stage: "s", Records: records})
	return s.stage.records
}
