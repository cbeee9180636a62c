package fsm

import (
	"reflect"

	"jeton/internal/person"
)

// LevelOf returns the feature level that a cluster must have reached for a command. It is the highest of the
// command's own level and those of the fields that it sets. Without a newer field, its entry is the same as
// before, and older releases can apply it.
func LevelOf(c Command) int {
	return max(commandsByType[reflect.TypeOf(c)].level, levelOfFields(c))
}

// levelIf returns the level of a field if it is set, and otherwise 0.
func levelIf(set bool, level int) int {
	if set {
		return level
	}
	return 0
}

// levelOfFields returns the highest level of the fields that were added to a command, or 0 if none is set.
// A record has the same level in every command that carries it.
func levelOfFields(c Command) (level int) {
	switch c := c.(type) {
	case *CreateServiceToken:
		return max(c.Token.level(), levelIf(c.Enrollment != nil, EnrollmentLevel))
	case *ImportServiceTokens:
		for i := range c.Tokens {
			level = max(level, c.Tokens[i].level())
		}
		return max(level, levelIf(c.Originals != nil, BudgetLevel))
	case *RotateServiceToken:
		return max(levelIf(c.Expires != nil, 3), levelIf(c.Lifetime != 0, renewalLevel), levelIf(c.GivenTo != Creator{}, PeopleLevel),
			levelIf(c.Enrollment != nil, EnrollmentLevel))
	case *NoteTokenUses:
		return max(levelIf(len(c.Trusts) > 0 || len(c.OldKeys) > 0, 3), levelIf(len(c.OldValues) > 0, OldValuesLevel))
	case *CreateOAuthToken:
		return Restorable{OAuthToken: &c.Token, UsedJWT: c.SingleUse}.level()
	case *RefreshOAuthToken:
		return Restorable{OAuthToken: &c.New}.level()
	case *PurgeExpired:
		return levelIf(len(c.UsedJWTs) > 0, 3)

	case *PutUser:
		return max(Restorable{User: &c.User}.level(), levelIf(c.By != Creator{}, ClaimsLevel))
	case *SetPassword:
		return levelIf(c.By != Creator{}, ClaimsLevel)
	case *PutRole:
		return levelIf(c.If != "", 3)
	case *DeleteRole:
		return levelIf(c.If != "", 3)
	case *PutServiceAccount:
		return max(Restorable{ServiceAccount: &c.Account}.level(), levelIf(c.If != "", 3))
	case *DeleteServiceAccount:
		return levelIf(c.If != "", 3)
	case *PutIssuer:
		return max(Restorable{Issuer: &c.Issuer}.level(), levelIf(c.Limit != 0, LimitsLevel), levelIf(c.By != Creator{}, ClaimsLevel))
	case *PutTrust:
		return Restorable{Trust: &c.Trust}.level()
	case *PutRecord:
		return max(Restorable{Record: &c.Record}.level(), levelIf(c.By != Creator{}, ClaimsLevel))
	case *RecordCalls:
		return levelIf(c.hasReasons(), ReasonsLevel)

	case *SignInPerson:
		return levelIf(c.KeepNames || !c.Claims.IsBasic(), ClaimsLevel)
	case *SetPersonEnabled:
		return levelIf(c.At != 0, ClaimsLevel)
	case *DeletePerson:
		return levelIf(c.At != 0, ClaimsLevel)

	case *NoteOutages:
		return c.level()
	case *RecoverCluster:
		return levelIf(c.Now != 0, WithdrawalsLevel)
	case *PutSettings:
		return max(levelIf(c.Issuer != nil || c.Audiences != nil || c.MaxLifetime != nil, 3), levelIf(c.Budget != nil, BudgetLevel))
	case *PutAutopilotSettings:
		if c.Settings != nil {
			level = levelOfFields(c.Settings)
		}
		return max(level, levelIf(c.Repair != nil, IntegrityLevel), levelIf(c.ReplaceSlowLeader != nil, slowLeaderLevel))
	case *StageRestore:
		for _, r := range c.Records {
			level = max(level, r.level())
		}
	case *CommitRestore:
		n := c.Records
		return max(levelIf(n.Issuers != 0 || n.Trusts != 0 || n.UsedJWTs != 0, 3), levelIf(n.Records != 0, GenericLevel), levelIf(n.People != 0, PeopleLevel))
	}
	return level
}

// level returns the highest level of the record's kind and fields, or 0 if the first release can store it.
func (r Restorable) level() int {
	level := levelIf(r.TokenSettings != nil, 3)
	if w := r.Writers(); w != nil && len(*w) > 0 {
		level = max(level, ClaimsLevel)
	}
	if r.User != nil {
		level = max(level, levelIf(r.User.Creator != Creator{}, PeopleLevel))
	}
	if r.ServiceAccount != nil {
		level = max(level, r.ServiceAccount.Added.Level)
	}
	if r.ServiceToken != nil {
		level = max(level, r.ServiceToken.level())
	}
	if t := r.OAuthToken; t != nil {
		level = max(level, levelIf(t.Roles != nil || len(t.Audiences) > 0, 3), levelIf(t.Service != "", renewalLevel))
		level = max(level, levelIf(t.Service != "" && t.Owner.Realm == person.Realm, personCallsLevel))
	}
	if r.Issuer != nil {
		level = max(level, 3, r.Issuer.Added.Level)
	}
	if r.Trust != nil {
		level = max(level, 3, r.Trust.Added.Level, levelIf(r.Trust.RunBy != Creator{}, PeopleLevel))
	}
	if r.UsedJWT != nil {
		level = max(level, 3, levelIf(r.UsedJWT.Account != "", BudgetLevel))
	}
	if r.Record != nil {
		level = max(level, GenericLevel, r.Record.Fields.Level)
	}
	if r.Person != nil {
		level = max(level, PeopleLevel, levelIf(!r.Person.isBasic(), ClaimsLevel))
	}
	return level
}

func (t *ServiceToken) level() int {
	_, imported := t.ImportedSum()
	namesRecipient := t.Tracked || t.GivenTo != Creator{} || t.Previous != nil && t.Previous.GivenTo != Creator{}
	return max(levelIf(imported || t.Roles != nil, 3), levelIf(t.Renewal != nil, renewalLevel), levelIf(namesRecipient, PeopleLevel),
		levelIf(t.Enrollment() != Enrollment{}, EnrollmentLevel))
}
