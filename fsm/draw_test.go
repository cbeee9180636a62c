package fsm

import (
	"encoding/json"
	"strings"

	"pgregory.net/rapid"

	"jeton/model/person"
)

// The commands are drawn from few names, ids and times, so that they conflict often.
var (
	anyAccount = rapid.SampledFrom([]string{fleet, fleet + "-remote", worker})
	anyName    = rapid.SampledFrom([]string{"", "a", "ab", "b", "ü<&>\u2028"})
	anyID      = rapid.SampledFrom([]string{"", "id0", "id1", "id2"})
	anyTime    = rapid.Int64Range(0, 10)
	anySecret  = rapid.Map(rapid.String(), func(s string) Sensitive { return Sensitive(s) })
	// Few enough that one often belongs to a user.
	anyPassword = rapid.OneOf(anySecret, rapid.SampledFrom([]Sensitive{"", "{bcrypt}1", "{bcrypt}2"}))
	anyCreator  = rapid.Map(rapid.String(), func(s string) Creator { return Creator{Principal: s, Realm: "reserved"} })
	anyWriter   = rapid.SampledFrom([]Creator{{}, {}, goldenAnn, goldenBob})
	anyRoles    = rapid.SampledFrom([][]string{nil, {"viewer"}, {"viewer", "<editor>"}})
	// anyObject is JSON in the form that proposals have.
	anyObject = rapid.SampledFrom([]json.RawMessage{
		json.RawMessage(`{}`), json.RawMessage(`{"a":[1,null]}`), json.RawMessage(`{"a":"\u003c\u0026\u2028"}`),
	})
)

// someOf draws enough commands for conflicts; by default rapid draws five.
func someOf[T any](one *rapid.Generator[T]) *rapid.Generator[[]T] {
	return rapid.SliceOfN(one, 25, 60)
}

func anyCommand() *rapid.Generator[Command] {
	return rapid.OneOf(anyTokenCommand(), anyEnrollmentCommand, anyMemberCommand(), anyUserCommand(), anyRoleCommand(), anyOAuthCommand(), anySettingsCommand(), anyUpkeepCommand(), anyCACommand(), anyRestoreCommand(), anyRewind)
}

var anyRewind = rapid.Custom(func(t *rapid.T) Command {
	after := anyTime.Draw(t, "after")
	return &RewindTimes{After: after, To: rapid.Int64Range(0, after).Draw(t, "to")}
})

// anyPersonCommand draws the commands of ClaimsLevel.
var anyPersonCommand = rapid.Custom(func(t *rapid.T) Command {
	claims := person.Claims{
		Issuer: "https://id.example", Subject: anyID.Draw(t, "sub"), ClientID: "jeton",
		Name: anyName.Draw(t, "name"), NameUnverified: rapid.Bool().Draw(t, "unverified"), Groups: []string{"staff"},
	}
	switch rapid.IntRange(0, 4).Draw(t, "command") {
	case 0:
		return &DeletePerson{Principal: claims.Principal(), At: 1 + anyTime.Draw(t, "at")}
	case 1:
		return &SetPersonEnabled{Principal: claims.Principal(), Enabled: rapid.Bool().Draw(t, "enabled"), At: 1 + anyTime.Draw(t, "at")}
	}
	return &SignInPerson{Claims: claims, At: anyTime.Draw(t, "at"), Generation: "g", KeepNames: true}
})

func anyTokenCommand() *rapid.Generator[Command] {
	return rapid.Custom(func(t *rapid.T) Command {
		account, name, id := anyAccount.Draw(t, "account"), anyName.Draw(t, "name"), anyID.Draw(t, "id")
		switch rapid.IntRange(0, 7).Draw(t, "command") {
		case 0, 1, 2:
			return &CreateServiceToken{Token: ServiceToken{
				Account: account, Name: name, ID: id, Hash: anySecret.Draw(t, "hash"),
				Created: anyTime.Draw(t, "now"), Creator: anyCreator.Draw(t, "creator"),
				Expires: anyTime.Draw(t, "expires"), Metadata: anyObject.Draw(t, "metadata"),
			}, UserManaged: account == worker}
		case 3:
			return &DeleteServiceToken{Account: account, Name: name, ID: id}
		case 4, 5:
			return &RotateServiceToken{
				Account: account, Name: name, ID: id, Hash: anySecret.Draw(t, "hash"), PreviousUntil: anyTime.Draw(t, "until"),
			}
		case 6:
			return &NoteTokenUses{Uses: rapid.SliceOfN(rapid.Custom(func(t *rapid.T) TokenUse {
				return TokenUse{
					Account: anyAccount.Draw(t, "account"), Name: anyName.Draw(t, "name"),
					ID: anyID.Draw(t, "id"), At: anyTime.Draw(t, "at"),
				}
			}), 0, 5).Draw(t, "uses")}
		default:
			key := TokenKey{Account: account, Name: name}
			return &PurgeExpired{ServiceTokens: []TokenKey{key}, ServiceTokensBefore: anyTime.Draw(t, "before")}
		}
	})
}

var anyEnrollmentCommand = rapid.Custom(func(t *rapid.T) Command {
	account, name, id, hash := anyAccount.Draw(t, "account"), anyName.Draw(t, "name"), anyID.Draw(t, "id"), anySecret.Draw(t, "hash")
	issued := &EnrollmentString{Account: account, Name: name, Hash: anyPassword.Draw(t, "string"), Expires: anyTime.Draw(t, "expires")}
	switch rapid.IntRange(0, 2).Draw(t, "command") {
	case 0:
		awaited := &Renewal{Lifetime: 5, Enrollment: Enrollment{Awaited: true}}
		return &CreateServiceToken{Token: ServiceToken{Account: account, Name: name, ID: id, Hash: hash, Expires: 5, Renewal: awaited}, Enrollment: issued}
	case 1:
		return &RotateServiceToken{Account: account, Name: name, ID: id, Hash: hash, PreviousUntil: anyTime.Draw(t, "until"), Lifetime: 5, Enrollment: issued}
	}
	return &EnrollServiceToken{Account: account, Name: name, With: issued.Hash, Hash: hash, Now: 1 + anyTime.Draw(t, "now")}
})

func anyMemberCommand() *rapid.Generator[Command] {
	joinToken := rapid.SampledFrom([]string{"jt0", "jt1", "jt2"})
	member := rapid.Custom(func(t *rapid.T) Member {
		return Member{
			ID: anyID.Draw(t, "member"), Name: "node" + anyName.Draw(t, "node name"),
			TransportAddress: rapid.String().Draw(t, "transport address"), HTTPAddress: "127.0.0.1:9200",
			Key: rapid.SampledFrom([]string{"", "key1", "key2"}).Draw(t, "key"),
		}
	})
	return rapid.Custom(func(t *rapid.T) Command {
		switch rapid.IntRange(0, 6).Draw(t, "command") {
		case 6:
			return &AdmitSeededMember{Member: member.Draw(t, "member"), Replaces: anyID.Draw(t, "replaces")}
		case 0, 1:
			token := JoinToken{ID: joinToken.Draw(t, "join token"), Hash: anySecret.Draw(t, "hash"), Expires: anyTime.Draw(t, "expires")}
			return &CreateJoinToken{Token: token, Now: anyTime.Draw(t, "now")}
		case 2, 3:
			return &AdmitMember{
				TokenID: joinToken.Draw(t, "join token"), Now: anyTime.Draw(t, "now"),
				Member: member.Draw(t, "member"), Replaces: anyID.Draw(t, "replaces"),
			}
		case 4:
			return &UpdateMember{member.Draw(t, "member")}
		default:
			return rapid.SampledFrom([]Command{bootstrap(), anyRaise.Draw(t, "raise"), anyRecovery.Draw(t, "recovery"), &RemoveMember{ID: "id0"}, &RemoveMember{ID: "id1", Now: 5}, &RemoveMember{}}).Draw(t, "rare")
		}
	})
}

var anyRecovery = rapid.Custom(func(t *rapid.T) *RecoverCluster {
	return &RecoverCluster{
		UUID: "uuid " + anyID.Draw(t, "uuid"), Member: Member{ID: "r" + anyID.Draw(t, "new id"), Name: "node" + anyName.Draw(t, "node name")},
		Retired: []string{anyID.Draw(t, "retired")}, Level: rapid.IntRange(0, Level).Draw(t, "level"),
		Outstanding: rapid.SampledFrom([]int64{0, 1, 1 << 40}).Draw(t, "outstanding"),
	}
})

var anyRaise = rapid.Custom(func(t *rapid.T) *RaiseLevel {
	return &RaiseLevel{
		Level:   rapid.IntRange(0, Level).Draw(t, "level"),
		Members: rapid.Permutation([]string{"", "id0", "id1", "id2", bootstrap().Member.ID}).Draw(t, "members")[rapid.IntRange(0, 1).Draw(t, "unknown"):],
	}
})

func anyUserCommand() *rapid.Generator[Command] {
	return rapid.Custom(func(t *rapid.T) Command {
		name, id := anyName.Draw(t, "name"), anyID.Draw(t, "id")
		switch rapid.IntRange(0, 5).Draw(t, "command") {
		case 0, 1, 2:
			return &PutUser{User: User{
				Name: name, ID: id, Password: anyPassword.Draw(t, "password"), Roles: anyRoles.Draw(t, "roles"),
				FullName: rapid.Ptr(rapid.String(), true).Draw(t, "full name"), Metadata: anyObject.Draw(t, "metadata"),
				Disabled: rapid.Bool().Draw(t, "disabled"),
			}, By: anyWriter.Draw(t, "by"), If: rapid.SampledFrom([]Condition{"", "", IfAbsent, IfPresent}).Draw(t, "if")}
		case 3:
			return &DeleteUser{Name: name}
		case 4:
			return &SetPassword{Name: name, Password: anyPassword.Draw(t, "password"), NewID: id, Previous: anyPassword.Draw(t, "previous"), By: anyWriter.Draw(t, "by")}
		default:
			return &SetUserEnabled{Name: name, Enabled: rapid.Bool().Draw(t, "enabled"), NewID: id}
		}
	})
}

func anyRoleCommand() *rapid.Generator[Command] {
	return rapid.Custom(func(t *rapid.T) Command {
		name, account := anyName.Draw(t, "name"), anyAccount.Draw(t, "account")
		switch rapid.IntRange(0, 7).Draw(t, "command") {
		case 0, 1:
			return &PutRole{Role: Role{Name: name, Descriptor: anyObject.Draw(t, "descriptor")}}
		case 2:
			return &DeleteRole{Name: name}
		case 3:
			return &PutApplicationPrivilege{Privilege: ApplicationPrivilege{
				Application: anyName.Draw(t, "application"), Name: name, Actions: anyRoles.Draw(t, "actions"), Metadata: anyObject.Draw(t, "metadata"),
			}}
		case 4:
			return &DeleteApplicationPrivilege{Application: anyName.Draw(t, "application"), Name: name}
		case 5, 6:
			return &PutServiceAccount{Account: ServiceAccount{
				Name: account, Roles: anyRoles.Draw(t, "roles"), Disabled: rapid.Bool().Draw(t, "disabled"),
				Description: rapid.Ptr(anyName, true).Draw(t, "description"),
				CreatedBy:   anyCreator.Draw(t, "creator"), CreatedAt: anyTime.Draw(t, "now"),
			}}
		default:
			return &DeleteServiceAccount{Name: account, Force: rapid.Bool().Draw(t, "force")}
		}
	})
}

var (
	anyOAuthID = rapid.SampledFrom([]string{"1", "2", "3", "4"})
	anyRealm   = rapid.SampledFrom([]string{"", "native", "native2"})
	anyRequest = rapid.SampledFrom([]string{"r1", "r2", "r3"})
	anyClient  = rapid.SampledFrom([]Client{app, app, app, {Username: "spy", Realm: "native"}})
	// The secrets are derived from the ids, so that they are often correct.
	anyOAuthToken = rapid.Custom(func(t *rapid.T) OAuthToken {
		token := pair(anyOAuthID.Draw(t, "id"), Owner{
			Username: anyName.Draw(t, "owner"), Realm: anyRealm.Draw(t, "realm"), Details: anyObject.Draw(t, "details"),
		})
		token.Created, token.Expires, token.Until = anyTime.Draw(t, "created"), anyTime.Draw(t, "expires"), anyTime.Draw(t, "until")
		if rapid.IntRange(0, 4).Draw(t, "single") == 0 {
			token.Refresh = ""
		}
		return token
	})
)

func anyOAuthCommand() *rapid.Generator[Command] {
	return rapid.Custom(func(t *rapid.T) Command {
		id, now := anyOAuthID.Draw(t, "id"), anyTime.Draw(t, "now")
		switch rapid.IntRange(0, 9).Draw(t, "command") {
		case 0, 1:
			return &CreateOAuthToken{Token: anyOAuthToken.Draw(t, "token")}
		case 2, 3, 4, 5:
			return &RefreshOAuthToken{
				ID: id, Refresh: "refresh-" + Sensitive(id), Client: anyClient.Draw(t, "client"), Now: now,
				New: anyOAuthToken.Draw(t, "new"), Sealed: anySecret.Draw(t, "sealed"),
			}
		case 6:
			return &InvalidateOAuthToken{ID: id, Access: "access-" + Sensitive(id), By: anyRequest.Draw(t, "by")}
		case 7:
			return &InvalidateOAuthToken{ID: id, Refresh: "refresh-" + Sensitive(id), By: anyRequest.Draw(t, "by")}
		case 8:
			return &InvalidateOAuthTokens{
				Username: anyName.Draw(t, "username"), Realm: anyRealm.Draw(t, "realm"), By: anyRequest.Draw(t, "by"), Now: now,
			}
		default:
			return &PurgeExpired{
				Now: now, OAuthTokens: []string{id, anyOAuthID.Draw(t, "second id")},
				ReplacementPairs: []string{id}, ReplacementPairsBefore: anyTime.Draw(t, "before"),
			}
		}
	})
}

// asSeen is replaced by the machine's version when the command is applied.
const asSeen = 1<<64 - 1

func anySettingsCommand() *rapid.Generator[Command] {
	version := rapid.SampledFrom([]uint64{asSeen, asSeen, asSeen, 0, 1, 2})
	return rapid.Custom(func(t *rapid.T) Command {
		if rapid.IntRange(0, 2).Draw(t, "command") == 0 {
			return &SettleSettings{Version: version.Draw(t, "version")}
		}
		return &PutSettings{
			Was:         version.Draw(t, "was"),
			Consistency: rapid.Ptr(rapid.SampledFrom([]string{"", "quorum", "<available>"}), true).Draw(t, "consistency"),
			Lease:       rapid.Ptr(anyTime, true).Draw(t, "lease"),
			MaxAge:      rapid.Ptr(anyTime, true).Draw(t, "max age"),
			Outstanding: anyTime.Draw(t, "outstanding"),
		}
	})
}

func anyUpkeepCommand() *rapid.Generator[Command] {
	return rapid.Custom(func(t *rapid.T) Command {
		if rapid.Bool().Draw(t, "a vote") {
			return &SetMemberVoting{ID: anyID.Draw(t, "id"), Voting: rapid.Bool().Draw(t, "voting")}
		}
		if rapid.Bool().Draw(t, "about integrity") {
			repair := &RepairMember{Member: Member{ID: anyID.Draw(t, "id"), Key: "key"}, Replaces: anyID.Draw(t, "damaged"), At: anyTime.Draw(t, "at")}
			return rapid.SampledFrom([]Command{repair, new(CompareStates)}).Draw(t, "command")
		}
		if rapid.Bool().Draw(t, "about roots") {
			secret := Sensitive(anyID.Draw(t, "secret"))
			return rapid.SampledFrom([]Command{&CreateRootSecret{secret}, &RotateRootSecret{secret}, &RotateServiceRoot{orders, string(secret)}}).Draw(t, "command")
		}
		c := &PutAutopilotSettings{
			Repair:              rapid.Ptr(rapid.SampledFrom([]string{"", "true", "false"}), true).Draw(t, "repair"),
			ReplaceSlowLeader:   rapid.Ptr(rapid.SampledFrom([]string{"", "true", "false"}), true).Draw(t, "replace a slow leader"),
			CleanupDeadServers:  rapid.Ptr(rapid.SampledFrom([]string{"", "true", "false"}), true).Draw(t, "cleanup"),
			DeadServerThreshold: rapid.Ptr(anyTime, true).Draw(t, "dead"),
			LastContact:         rapid.Ptr(anyTime, true).Draw(t, "contact"),
			MaxTrailingLogs:     rapid.Ptr(rapid.Int64Range(0, 2), true).Draw(t, "trailing"),
			MinQuorum:           rapid.Ptr(rapid.Int64Range(0, 2), true).Draw(t, "quorum"),
			Stabilization:       rapid.Ptr(anyTime, true).Draw(t, "stable"),
		}
		if rest, ok := anySettingsCommand().Draw(t, "rest").(*PutSettings); ok {
			c.Settings = rest
		}
		return c
	})
}

// aimed gives a command the version that its proposer would have seen.
func (s *story) aimed(c Command) Command {
	version := s.Current().Settings().Version
	switch c := c.(type) {
	case *PutSettings:
		if c.Was == asSeen {
			aimed := *c
			aimed.Was = version
			return &aimed
		}
	case *PutAutopilotSettings:
		if c.Settings != nil {
			aimed := *c
			aimed.Settings = s.aimed(c.Settings).(*PutSettings)
			return &aimed
		}
	case *SettleSettings:
		if c.Version == asSeen {
			return &SettleSettings{Version: version}
		}
	case *StageRestore, *DropRestore, *CommitRestore:
		return s.aimedRestore(c)
	}
	return c
}

// anyCACommand draws from two CAs, so that steps often name the current rotation.
func anyCACommand() *rapid.Generator[Command] {
	return rapid.Custom(func(t *rapid.T) Command {
		name := rapid.SampledFrom([]string{"b", "c"}).Draw(t, "ca")
		switch rapid.IntRange(0, 4).Draw(t, "command") {
		case 0, 1:
			return &BeginCARotation{CA: nextCA(name), Fingerprint: name, Held: rapid.Bool().Draw(t, "held")}
		case 2:
			return &ReleaseCARotation{Fingerprint: name}
		case 3:
			return &SwitchCA{Fingerprint: name}
		default:
			return &FinishCARotation{Fingerprint: name}
		}
	})
}

// asStaged and asWhole are replaced by the machine's values when the command is applied.
const (
	asStaged = -1
	asWhole  = "whole"
)

// longUUID is longer than any cluster's.
var longUUID = strings.Repeat("u", 65)

func anyRestoreCommand() *rapid.Generator[Command] {
	stages := rapid.SampledFrom([]string{"s1", "s1", "s1", "s2"})
	return rapid.Custom(func(t *rapid.T) Command {
		switch rapid.IntRange(0, 11).Draw(t, "command") {
		case 0, 1, 2, 3:
			return &StageRestore{
				Stage: stages.Draw(t, "stage"), Seq: rapid.SampledFrom([]int{asStaged, asStaged, asStaged, 0, 1}).Draw(t, "seq"),
				Now: anyTime.Draw(t, "now"), Digest: anyID.Draw(t, "digest"), Records: rapid.SliceOfN(anyRecord(), 0, 8).Draw(t, "records"),
			}
		case 4, 5:
			return &CommitRestore{
				ID: anyID.Draw(t, "id"), Stage: stages.Draw(t, "stage"), Digest: rapid.SampledFrom([]string{asWhole, asWhole, ""}).Draw(t, "digest"),
				Now: anyTime.Draw(t, "now"), BringBack: rapid.Bool().Draw(t, "bring back"), Reserved: "a",
				Review: rapid.SampledFrom([]*RestoreReview{nil, {}, {Confirmed: true}, {Confirmed: true, OldBackup: true}}).Draw(t, "review"),
				Source: BackupSource{
					ClusterUUID: rapid.SampledFrom([]string{"uuid", "uuid", "other", "third", longUUID}).Draw(t, "cluster"),
					Lineage:     rapid.SampledFrom([][]string{nil, {"fourth"}, {"other"}, {"other", longUUID}}).Draw(t, "previous"),
				},
			}
		case 6:
			return &DropRestore{Stage: stages.Draw(t, "stage"), Chunks: rapid.IntRange(0, 2).Draw(t, "chunks")}
		case 7, 8:
			return anyTokenCommand().Draw(t, "of a token")
		case 9:
			return anyUserCommand().Draw(t, "of a user")
		case 10:
			return anyRoleCommand().Draw(t, "of a role")
		default:
			return anyOAuthCommand().Draw(t, "of OAuth")
		}
	})
}

// anyRecord draws a record from the commands that create such records.
func anyRecord() *rapid.Generator[Restorable] {
	return rapid.Custom(func(t *rapid.T) Restorable {
		for {
			c := rapid.OneOf(anyTokenCommand(), anyUserCommand(), anyRoleCommand(), anyOAuthCommand()).Draw(t, "made by")
			switch c := c.(type) {
			case *CreateServiceToken:
				return Restorable{ServiceToken: &c.Token}
			case *PutUser:
				return Restorable{User: &c.User}
			case *PutRole:
				return Restorable{Role: &c.Role}
			case *PutApplicationPrivilege:
				return Restorable{ApplicationPrivilege: &c.Privilege}
			case *PutServiceAccount:
				return Restorable{ServiceAccount: &c.Account}
			case *CreateOAuthToken:
				return Restorable{OAuthToken: &c.Token}
			case *RefreshOAuthToken:
				return Restorable{ReplacementPair: &ReplacementPair{ID: c.ID, At: c.Now, Sealed: c.Sealed}}
			}
		}
	})
}

// aimedRestore gives a command what its proposer would know about the stage.
func (s *story) aimedRestore(c Command) Command {
	st, _ := s.Current().Staging()
	switch c := c.(type) {
	case *StageRestore:
		aimed := *c
		if aimed.Seq == asStaged && st.ID == c.Stage {
			aimed.Seq = st.Chunks
		}
		aimed.Seq = max(aimed.Seq, 0)
		return &aimed
	case *CommitRestore:
		aimed := *c
		if stage := s.Current().stage; stage != nil && c.Digest == asWhole {
			aimed.Chunks, aimed.Digest, aimed.Records = stage.Chunks, stage.Digest, stage.records.Counts()
		}
		if c.Review != nil {
			aimed.Review = s.takingAll(c.Stage, *c.Review)
		}
		return &aimed
	}
	return c
}
