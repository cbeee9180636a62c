package fsm

import (
	"encoding/json"
	"fmt"
	"maps"
)

// The records of feature level 3, with every field set, as far as one record can have them all.
var (
	goldenKey = IssuerKey{
		Thumbprint: "NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs", Added: 1767225600000,
		JWK: json.RawMessage(`{"kty":"OKP","crv":"Ed25519","kid":"\u003c1\u003e","x":"golden"}`),
	}
	goldenIssuer = Issuer{
		Name: "<ci>", ID: "i-1", Version: 9007199254740993, URL: "https://ci.example/?a&b", Preset: "gitlab", Audience: "jeton",
		JWKSURL: "https://ci.example/keys", CA: "-----BEGIN CERTIFICATE-----\nMIIB+issuer/==\n-----END CERTIFICATE-----\n",
		BearerTokenFile: "token", AllowPrivate: true, Pasted: true, Keys: []IssuerKey{goldenKey}, Confirmed: 1767225600000,
		FetchError: "status <503>", FetchFailed: 1767229200000, Created: 1767225600000, Creator: Creator{"zoë", "native"},
	}
	goldenTrust = Trust{
		Account: "apps/worker", Name: "main", ID: "t-1", Issuer: "<ci>", Claims: map[string]string{"ref": "refs/heads/*", "/a/b": "<&>"},
		Roles: []string{"viewer"}, SingleUse: true, Description: "of <us>",
		Created: 1767225600000, Creator: Creator{"zoë", "native"}, LastUsed: 1767229200000,
	}
	goldenUsedJWT       = UsedJWT{Digest: "d16e57", Until: 1767225960000}
	goldenTokenSettings = TokenSettings{Issuer: "https://jeton.example", Audiences: []string{"https://api.example/?a&b", "shop"}, MaxLifetime: 7776000000}

	goldenWithoutRoles = ServiceToken{Account: "apps/worker", Name: "token-4", ID: "st-4", Hash: "{SSHA256}golden4+/==", Created: 1767225600000, Roles: []string{}}
	goldenImported     = ServiceToken{Account: "apps/worker", Name: "token-5", ID: "st-5", Hash: ImportedHash(KeySum{0xc0, 31: 0xde}, "st-5"), Created: 1767225600000}
	goldenBound        = OAuthToken{
		ID: "019b76e0-0004", Access: "b0b0", Created: 1767226000000, Expires: 1767227200000, Until: 1767227200000,
		Owner: Owner{"apps/worker", "_service_account", json.RawMessage(`{"secret":"5ec"}`)}, Client: Client{"apps/worker", "_service_account"},
		Roles: []string{"viewer"}, Audiences: []string{"https://api.example", "shop"},
	}
	goldenLevel3Counts = Counts{ServiceTokens: 2, OAuthTokens: 1, Issuers: 1, Trusts: 1, UsedJWTs: 1}
)

func goldenLevel3Records() []Restorable {
	return []Restorable{
		{TokenSettings: &goldenTokenSettings},
		{ServiceToken: &goldenWithoutRoles},
		{ServiceToken: &goldenImported},
		{OAuthToken: &goldenBound},
		{Issuer: &goldenIssuer},
		{Trust: &goldenTrust},
		{UsedJWT: &goldenUsedJWT},
	}
}

const goldenETag = "00112233445566778899aabbccddeeff"

// goldenLevel3Commands has each command of level 3, and each field that it added to older commands.
var goldenLevel3Commands = map[string]Command{
	"put_issuer":            &PutIssuer{Issuer: goldenIssuer, If: IfAbsent},
	"set_issuer_keys":       &SetIssuerKeys{Name: "<ci>", ID: "i-1", Version: 9007199254740993, Keys: []IssuerKey{goldenKey}, Now: 1767225600000},
	"note_issuer_fetch":     &NoteIssuerFetch{Name: "<ci>", ID: "i-1", Version: 2, Error: "status <503>", Now: 1767225600000},
	"delete_issuer":         &DeleteIssuer{Name: "<ci>", Force: true, If: IfPresent},
	"put_trust":             &PutTrust{Trust: goldenTrust, IssuerIf: goldenETag, BuiltIn: true, If: goldenETag},
	"delete_trust":          &DeleteTrust{Account: "apps/worker", Name: "main", If: goldenETag},
	"import_service_tokens": &ImportServiceTokens{Tokens: []ServiceToken{goldenImported}, UserManaged: []string{"apps/worker"}},

	"put_issuer-checked":             &PutIssuer{Issuer: goldenIssuer, Checked: goldenETag},
	"import_service_tokens-receipts": &ImportServiceTokens{Tokens: []ServiceToken{goldenImported}, Receipts: true},
	"import_service_tokens-revive":   &ImportServiceTokens{Tokens: []ServiceToken{goldenImported}, Receipts: true, Revive: true},
	"revoke_previous_secret":         &RevokePreviousSecret{Account: "apps/worker", Name: "token-3", Hash: "{SSHA256}previous+/=="},
	"note_token_uses-of_old_keys":    &NoteTokenUses{OldKeys: []TokenUse{{Account: "apps/worker", Name: "token-5", ID: "st-5", At: 1767232800000}}},
	"delete_join_token":              &DeleteJoinToken{ID: "j-1"},

	"create_service_token-narrow":    &CreateServiceToken{Token: goldenWithoutRoles, UserManaged: true},
	"rotate_service_token-for_ever":  &RotateServiceToken{Account: "apps/worker", Name: "token-3", ID: "st-3", Hash: "{SSHA256}renewed+/==", Expires: new(int64(0))},
	"note_token_uses-of_trusts":      &NoteTokenUses{Trusts: []TokenUse{{Account: "apps/worker", Name: "main", ID: "t-1", At: 1767232800000}}},
	"create_oauth_token-bound":       &CreateOAuthToken{Token: goldenBound},
	"create_oauth_token-single_use":  &CreateOAuthToken{Token: OAuthToken{ID: "019b76e0-0005", Access: "0dd5"}, SingleUse: &goldenUsedJWT},
	"refresh_oauth_token-bound":      &RefreshOAuthToken{ID: "019b76da-0001", Refresh: "c0de", New: goldenBound},
	"purge_expired-used_jwts":        &PurgeExpired{Now: 1767312000000, UsedJWTs: []string{"d16e57"}},
	"put_role-if":                    &PutRole{Role: goldenRole, If: goldenETag},
	"delete_role-if":                 &DeleteRole{Name: "<role>", If: goldenETag},
	"put_service_account-if":         &PutServiceAccount{Account: goldenAccount, If: IfAbsent},
	"delete_service_account-if":      &DeleteServiceAccount{Name: "apps/worker", If: IfPresent},
	"put_settings-of_tokens":         &PutSettings{Issuer: &goldenTokenSettings.Issuer, Audiences: &goldenTokenSettings.Audiences, MaxLifetime: &goldenTokenSettings.MaxLifetime},
	"put_settings-reset_audiences":   &PutSettings{Audiences: &[]string{}},
	"put_autopilot_settings-and_max": &PutAutopilotSettings{MinQuorum: new(int64(3)), Settings: &PutSettings{MaxLifetime: new(int64(0))}},
	"stage_restore-of_level_3":       &StageRestore{Stage: "stage-3", Now: 1767225600000, Digest: "5ea1", Records: goldenLevel3Records()},
	"commit_restore-of_level_3":      &CommitRestore{ID: "restore-3", Stage: "stage-3", Chunks: 1, Records: goldenLevel3Counts, Digest: ChainDigest("", "5ea1")},
}

var goldenLevel3Proposals = func() map[string]Proposal {
	proposals := map[string]Proposal{"delete_service_token-guarded": {
		ID: "9f1c0301", Seen: 300, Command: &DeleteServiceToken{Account: "apps/worker", Name: "token-4"},
		Guard: &Guard{Accounts: []string{"apps/worker"}, Roles: []string{"<role>"}, Digest: "6a2d"},
	}}
	for name, c := range goldenLevel3Commands {
		proposals[name] = Proposal{ID: "9f1c-" + name, Seen: 300, Command: c}
	}
	return proposals
}()

func init() { maps.Copy(goldenProposals, goldenLevel3Proposals) }

// addLevel3 adds the records of level 3 to the state, to its stage, and to its last restore.
func addLevel3(golden *snapshot) {
	s := golden.state
	s.level = 3
	for _, r := range goldenLevel3Records() {
		for _, into := range []*State{s, s.stage.records} {
			if err := r.into(into); err != nil {
				panic(err)
			}
		}
	}
	s.restored.Counts = goldenLevel3Counts
	for i, code := range []Code{PreconditionFailed, HasTrusts, NoIssuer, Replayed, KeyTaken, Outdated} {
		golden.outcomes = append(golden.outcomes, Outcome{ID: fmt.Sprintf("9f1c%04d", 18+i), Index: uint64(58 + i), Code: code})
	}
}
