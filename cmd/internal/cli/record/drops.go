package record

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/internal/resource"
	"jeton/internal/rolemapping"
)

// Lists has the values of a record's lists, by the names that a warning gives those lists.
type Lists map[string][]string

// Replaces says in the help of update what the flags replace.
func (v Verb) Replaces(cmd *cobra.Command, what string, flags ...string) {
	if v == Update {
		for _, name := range flags {
			cmd.Flag(name).Usage += "; replaces " + what
		}
	}
}

// ConfirmDrops warns about the values that an update drops, and then asks a terminal. With create --replace,
// the user has already asked for a replacement.
func (w *Writing) ConfirmDrops(p *cli.Program, before, after Lists) error {
	var drops []string
	for _, name := range slices.Sorted(maps.Keys(before)) {
		kept := func(value string) bool { return slices.Contains(after[name], value) }
		field, _, _ := strings.Cut(name, ".")
		switch dropped := strings.Join(slices.DeleteFunc(slices.Clone(before[name]), kept), ", "); {
		case dropped == "":
		case after[name] == nil && (field == "allow" || field == "claims" || field == "rules"):
			drops = append(drops, "the whole condition "+name+" ("+dropped+"), which can widen access")
		case kept("*"):
			drops = append(drops, dropped+" from "+name+", which now has *")
		default:
			drops = append(drops, dropped+" from "+name)
		}
	}
	if drops == nil || w.Verb != Update {
		return nil
	}
	return p.ConfirmLoss("this update drops "+strings.Join(drops, ", and "), "to keep a value, give it again beside the new ones", *w.yes)
}

// listsOf returns the lists in a record's settings. It leaves out the rules that the updated settings lack,
// because a user removes a rule only by its name.
func listsOf(kind *resource.Kind, settings, updated resource.Body) Lists {
	lists := Lists{}
	for _, f := range kind.Fields {
		switch {
		case f.Type == resource.Rules:
			rules := resource.Value[map[string]resource.Body](settings, f.Key)
			for name := range resource.Value[map[string]resource.Body](updated, f.Key) {
				delete(rules[name], "expires") // it is no list, and the node warns about a later time
				for key, values := range rules[name] {
					lists.add(f.Key+"."+name+"."+key, values)
				}
			}
		case kind == resource.RoleMappings && f.Key == "rules":
			_, wasSimple := rolemapping.AudienceOf(settings[f.Key])
			if _, isSimple := rolemapping.AudienceOf(updated[f.Key]); isSimple && !wasSimple { // "a and b" may become "a or b"
				lists[f.Key] = []string{resource.Readable(settings[f.Key], "")}
			} else {
				lists.add(f.Key, settings[f.Key])
			}
		case isList(f):
			lists.add(f.Key, settings[f.Key])
		}
	}
	return lists
}

// PrivilegesOf returns the lists of a role.
func PrivilegesOf(role json.Marshaler) Lists {
	var fields resource.Body
	text, _ := role.MarshalJSON()
	_ = json.Unmarshal(text, &fields) // the node names the mistakes in a role
	lists := Lists{}
	for key, value := range fields {
		if key != "description" && !strings.HasSuffix(key, "metadata") {
			lists.add(key, value)
		}
	}
	return lists
}

func isList(f resource.Field) bool {
	return f.Type == resource.Names || f.Type == resource.Limit || f.Type == resource.Claims
}

// add adds every scalar in a JSON value, under the path of its keys.
func (l Lists) add(path string, value json.RawMessage) {
	var items []json.RawMessage
	var members resource.Body
	switch {
	case value == nil, strings.HasSuffix(path, ".allow_restricted_indices") && string(value) == "false": // nodes add this default
	case json.Unmarshal(value, &items) == nil:
		for _, item := range items {
			l.add(path, item)
		}
	case json.Unmarshal(value, &members) == nil:
		if application := resource.Value[string](members, "application"); application != "" && path == "applications" {
			path += "." + application
			delete(members, "application")
		}
		for key, member := range members {
			if key == "any" || key == "all" || key == "field" { // adding a flag can move a role mapping's values below these keys
				l.add(path, member)
			} else {
				l.add(path+"."+key, member)
			}
		}
	default:
		text := string(value)
		_ = json.Unmarshal(value, &text) // a number or a boolean stays as it is written
		l[path] = append(l[path], text)
	}
}
