package audit

import (
	"maps"
	"slices"

	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/resource"
	"jeton/model/workload"
)

// change is a put or a deletion of one record.
type change struct {
	kind     *resource.Kind
	name     resource.Name
	settings resource.Settings // nil for a deletion
	force    bool
}

// recordChangedBy returns the change that a command stands for. Events are made from commands,
// because the leader also records those that other members propose.
func recordChangedBy(command fsm.Command) (c change, ok bool) {
	name := ""
	switch command := command.(type) {
	case *fsm.PutServiceAccount:
		c.kind, name, c.settings = resource.Accounts, command.Account.Name, stored.AccountSettings(&command.Account)
	case *fsm.DeleteServiceAccount:
		c.kind, name, c.force = resource.Accounts, command.Name, command.Force
	case *fsm.PutIssuer:
		c.kind, name, c.settings = resource.Issuers, command.Issuer.Name, new(stored.IssuerSettings(&command.Issuer))
	case *fsm.DeleteIssuer:
		c.kind, name, c.force = resource.Issuers, command.Name, command.Force
	case *fsm.PutTrust:
		c.kind, name, c.settings = resource.Trusts, command.Trust.Account+"/"+command.Trust.Name, new(stored.TrustSettings(&command.Trust))
	case *fsm.DeleteTrust:
		c.kind, name = resource.Trusts, command.Account+"/"+command.Name
	case *fsm.PutRecord:
		if c.kind, name = resource.Find(command.Record.Kind), command.Record.Name; c.kind != nil {
			c.settings = stored.Decoded(c.kind, c.kind.New(), command.Record.Fields)
		}
	case *fsm.DeleteRecord:
		c.kind, name = resource.Find(command.Kind), command.Name
	}
	if c.kind != nil {
		c.name = c.kind.Split(name)
	}
	return c, c.kind != nil
}

// event returns the audit event of a change.
func (c *change) event() Change {
	fields := []Field{is("name", c.name.String())}
	if c.kind.Parent != nil {
		fields = serviceToken(c.kind.Owner(c.name), c.name.Last())
	}
	if c.settings == nil {
		if c.kind.HasDependents() {
			fields = append(fields, is("force", c.force))
		}
		return changed(c.kind.Operation("delete"), "delete."+c.kind.Object(), fields...)
	}
	body := resource.BodyOf(c.settings)
	for _, f := range c.kind.Audited() {
		if f.Type != resource.Limit || body[f.Key] != nil {
			fields = append(fields, auditedField(f, body))
		}
	}
	return changed(c.kind.Operation("put"), "put."+c.kind.Object(), fields...)
}

func auditedField(f resource.Field, body resource.Body) Field {
	switch f.Type {
	case resource.Bool:
		return is(f.Key, resource.Value[bool](body, f.Key))
	case resource.Names, resource.Limit:
		return is(f.Key, resource.Value[[]string](body, f.Key))
	case resource.Claims:
		var pairs []string
		claims := resource.Value[map[string]string](body, f.Key)
		for _, name := range slices.Sorted(maps.Keys(claims)) {
			pairs = append(pairs, name+"="+claims[name])
		}
		return is(f.Key, pairs)
	case resource.KeySet:
		keys, _, _ := workload.ParseKeySet(body[f.Key]) // without a set there are no keys
		return is("keys", thumbprints(stored.KeyRecords(keys)))
	case resource.Object:
		return is(f.Key, string(body[f.Key]))
	case resource.Certificates:
		return is("has_"+f.Key, body[f.Key] != nil)
	case resource.Rules:
		lines, rules := []string{}, resource.Value[map[string]resource.Body](body, f.Key)
		for _, name := range slices.Sorted(maps.Keys(rules)) {
			lines = append(lines, f.Describe(name, rules[name]))
		}
		return is(f.Key, lines)
	case resource.Word, resource.Prose, resource.Expiry:
	}
	return is(f.Key, resource.Value[string](body, f.Key))
}

func thumbprints(keys []fsm.IssuerKey) []string {
	list := []string{}
	for _, k := range keys {
		list = append(list, k.Thumbprint)
	}
	return list
}
