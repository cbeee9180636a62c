package audit

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/clustersettings"
	"jeton/model/resource"
)

// maxDifferences bounds the phrases of one event. The audit log bounds the length of each.
const maxDifferences = 20

// Replaces reports whether a command may replace something, so that Differences needs the state before it.
func Replaces(c fsm.Command) bool {
	switch c.(type) {
	case *fsm.PutServiceAccount, *fsm.PutIssuer, *fsm.PutTrust, *fsm.PutRecord, *fsm.PutRole, *fsm.PutUser,
		*fsm.PutApplicationPrivilege, *fsm.PutSettings, *fsm.PutAutopilotSettings:
		return true
	}
	return false
}

// Differences says what a command has changed in the state to which it was applied, in phrases such as
// "removed the rule reports". It says nothing about a new record whose event has all its fields. Both
// states may be nil.
func Differences(before, after *fsm.State, c fsm.Command) []string {
	if before == nil {
		return nil
	}
	var d differences
	switch c := c.(type) {
	case *fsm.PutRole:
		d.role(descriptorOf(before, c.Role.Name), descriptorOf(after, c.Role.Name))
	case *fsm.PutUser:
		if was, existed := before.User(c.User.Name); existed {
			d.user(was, &c.User)
		}
	case *fsm.PutApplicationPrivilege:
		was, _ := before.ApplicationPrivilege(c.Privilege.Application, c.Privilege.Name)
		d.set("actions", cmp.Or(was, new(fsm.ApplicationPrivilege)).Actions, c.Privilege.Actions)
	case *fsm.PutSettings, *fsm.PutAutopilotSettings:
		were := clustersettings.All(before)
		for i, now := range clustersettings.All(after) {
			d.value(now.Name, were[i].Value, now.Value)
		}
	default:
		if record, ok := recordChangedBy(c); ok {
			was, existed := stored.Find(before, record.kind, record.name)
			if now, exists := stored.Find(after, record.kind, record.name); existed && exists {
				d.fields(record.kind.Fields, "", resource.BodyOf(was.Settings), resource.BodyOf(now.Settings))
			}
		}
	}
	if len(d) > maxDifferences {
		d = append(d[:maxDifferences-1], fmt.Sprintf("made %d further changes", len(d)-maxDifferences+1))
	}
	return d
}

type differences []string

func (d *differences) note(differs bool, phrase string) {
	if differs {
		*d = append(*d, phrase)
	}
}

func (d *differences) value(subject, was, now string) {
	const unset = "(not set)"
	d.note(was != now, "changed "+subject+" from "+cmp.Or(was, unset)+" to "+cmp.Or(now, unset))
}

func (d *differences) set(subject string, was, now []string) {
	removed, added := lacking(was, now), lacking(now, was)
	d.note(len(removed) > 0, "removed "+strings.Join(removed, ", ")+" from "+subject)
	d.note(len(added) > 0, "added "+strings.Join(added, ", ")+" to "+subject)
}

// lacking returns the names that others lacks.
func lacking(names, others []string) []string {
	others = slices.Sorted(slices.Values(others))
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, found := slices.BinarySearch(others, name)
		return found
	})
}

// fields compares two records, or two rules. suffix follows the key of each field.
func (d *differences) fields(fields []resource.Field, suffix string, was, now resource.Body) {
	for _, f := range fields {
		switch subject := f.Key + suffix; {
		case bytes.Equal(was[f.Key], now[f.Key]):
		case f.Type == resource.Prose || f.Type == resource.Certificates: // long, and people paste anything there
			d.note(resource.Value[string](was, f.Key) != resource.Value[string](now, f.Key), "changed "+subject)
		case f.Type == resource.Rules:
			d.rules(f, resource.Value[map[string]resource.Body](was, f.Key), resource.Value[map[string]resource.Body](now, f.Key))
		case f.Type == resource.Limit: // to remove a limit's last name would read like taking it away
			d.value(subject, limitText(was, f.Key), limitText(now, f.Key))
		default:
			old, current := auditedField(f, was).Value, auditedField(f, now).Value
			if names, isSet := current.([]string); isSet {
				d.set(subject, old.([]string), names)
			} else {
				d.value(subject, fmt.Sprint(old), fmt.Sprint(current))
			}
		}
	}
}

func limitText(body resource.Body, key string) string {
	names := resource.Value[[]string](body, key)
	if names == nil {
		return "(any)"
	}
	return cmp.Or(strings.Join(names, ","), "(none)")
}

func (d *differences) rules(f resource.Field, was, now map[string]resource.Body) {
	for _, name := range slices.Sorted(maps.Keys(was)) {
		if rule, kept := now[name]; kept {
			d.fields(f.Fields, " of the rule "+name, was[name], rule)
		} else {
			*d = append(*d, "removed the rule "+ruleText(f, name, was[name]))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if _, existed := was[name]; !existed {
			*d = append(*d, "added the rule "+ruleText(f, name, now[name]))
		}
	}
}

// ruleText returns a text such as "web (accounts=shop/web)".
func ruleText(f resource.Field, name string, rule resource.Body) string {
	return name + " (" + strings.TrimPrefix(f.Describe("", rule), ": ") + ")"
}

// descriptorOf returns no fields for a role that does not exist.
func descriptorOf(state *fsm.State, name string) (body resource.Body) {
	if role, exists := state.Role(name); exists {
		_ = json.Unmarshal(role.Descriptor, &body) // a node has encoded it
	}
	return body
}

// role shows the values of what Jeton enforces, and only names the other parts.
func (d *differences) role(was, now resource.Body) {
	for _, key := range []string{"cluster", "run_as"} {
		d.set(key, resource.Value[[]string](was, key), resource.Value[[]string](now, key))
	}
	d.value("global", jsonText(was["global"]), jsonText(now["global"]))
	for _, key := range []string{"applications", "indices", "remote_indices", "remote_cluster", "metadata", "description"} {
		d.note(was != nil && jsonText(was[key]) != jsonText(now[key]), "changed "+key)
	}
}

// jsonText returns the same text for a value from the log and from a snapshot, and "" for an empty one.
func jsonText(value json.RawMessage) string {
	text, _ := json.Marshal(value) // the state holds only valid JSON
	if slices.Contains([]string{"null", "{}", "[]"}, string(text)) {
		return ""
	}
	return string(text)
}

// user only names the password and the personal data.
func (d *differences) user(was, now *fsm.User) {
	text := func(s *string) string { return *cmp.Or(s, new(string)) }
	d.set("roles", was.Roles, now.Roles)
	d.value("enabled", fmt.Sprint(!was.Disabled), fmt.Sprint(!now.Disabled))
	d.note(now.Password != "", "set the password")
	d.note(text(was.FullName) != text(now.FullName), "changed full_name")
	d.note(text(was.Email) != text(now.Email), "changed email")
	d.note(jsonText(was.Metadata) != jsonText(now.Metadata), "changed metadata")
}
