package fsm

import "reflect"

// LevelOf returns the feature level that a cluster must have reached for a command. It is the highest of the
// command's own level and those of the optional fields and records that it carries.
func LevelOf(c Command) int {
	level := commandsByType[reflect.TypeOf(c)].level
	switch c := c.(type) {
	case *PutServiceAccount:
		return max(level, c.Account.Added.Level)
	case *PutIssuer:
		return max(level, c.Issuer.Added.Level)
	case *PutTrust:
		return max(level, c.Trust.Added.Level)
	case *PutRecord:
		return max(level, c.Record.Fields.Level)
	case *PutUser:
		if c.If != "" {
			return ConditionsLevel
		}
	case *RotateServiceToken:
		if c.If != "" {
			return ConditionsLevel
		}
	case *PutSettings:
		if c.IfNoIssuer {
			return ConditionsLevel
		}
	case *CommitRestore:
		if c.Review != nil {
			return ReviewLevel
		}
	case *AdmitSeededMember:
		if c.Now != 0 {
			return TenureLevel
		}
	case *RemoveMember:
		if c.Now != 0 {
			return TenureLevel
		}
	case *StageRestore:
		for _, r := range c.Records {
			level = max(level, r.level())
		}
	}
	return level
}

// level returns the level that the record states for its fields.
func (r Restorable) level() int {
	switch {
	case r.ServiceAccount != nil:
		return r.ServiceAccount.Added.Level
	case r.Issuer != nil:
		return r.Issuer.Added.Level
	case r.Trust != nil:
		return r.Trust.Added.Level
	case r.Record != nil:
		return r.Record.Fields.Level
	}
	return 0
}
