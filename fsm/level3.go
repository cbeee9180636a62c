package fsm

import "slices"

// usesLevel3 reports whether a command of a lower level has a field that level 3 added to it.
// Without such a field its entry is the same as before, and older releases can apply it.
func usesLevel3(c Command) bool {
	switch c := c.(type) {
	case *CreateServiceToken:
		return c.Token.usesLevel3()
	case *RotateServiceToken:
		return c.Expires != nil
	case *NoteTokenUses:
		return len(c.Trusts) > 0 || len(c.OldKeys) > 0
	case *CreateOAuthToken:
		return c.SingleUse != nil || c.Token.usesLevel3()
	case *RefreshOAuthToken:
		return c.New.usesLevel3()
	case *PurgeExpired:
		return len(c.UsedJWTs) > 0
	case *PutRole:
		return c.If != ""
	case *DeleteRole:
		return c.If != ""
	case *PutServiceAccount:
		return c.If != ""
	case *DeleteServiceAccount:
		return c.If != ""
	case *PutSettings:
		return c.Issuer != nil || c.Audiences != nil || c.MaxLifetime != nil
	case *PutAutopilotSettings:
		return c.Settings != nil && usesLevel3(c.Settings)
	case *StageRestore:
		return slices.ContainsFunc(c.Records, Restorable.usesLevel3)
	case *CommitRestore:
		return c.Records.Issuers != 0 || c.Records.Trusts != 0 || c.Records.UsedJWTs != 0
	}
	return false
}

func (t *ServiceToken) usesLevel3() bool {
	_, imported := t.ImportedSum()
	return imported || t.Roles != nil
}

func (t *OAuthToken) usesLevel3() bool { return t.Roles != nil || len(t.Audiences) > 0 }

func (r Restorable) usesLevel3() bool {
	return r.TokenSettings != nil || r.Issuer != nil || r.Trust != nil || r.UsedJWT != nil ||
		r.ServiceToken != nil && r.ServiceToken.usesLevel3() ||
		r.OAuthToken != nil && r.OAuthToken.usesLevel3()
}
