package record

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/internal/resource"
)

// Lists has the values of a record's lists, by the names that a warning gives those lists.
type Lists map[string][]string

// WholeList is what most flags with several values replace.
const WholeList = "the whole list"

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
		if dropped := slices.DeleteFunc(slices.Clone(before[name]), kept); len(dropped) > 0 {
			drops = append(drops, strings.Join(dropped, ", ")+" from "+name)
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
				for key, values := range rules[name] {
					lists.add(f.Key+"."+name+"."+key, values)
				}
			}
		case isList(f), kind == resource.RoleMappings && f.Key == "rules":
			lists.add(f.Key, settings[f.Key])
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
	case value == nil:
	case json.Unmarshal(value, &items) == nil:
		for _, item := range items {
			l.add(path, item)
		}
	case json.Unmarshal(value, &members) == nil:
		for key, member := range members {
			if key == "any" || key == "all" || key == "field" { // a further flag nests a role mapping's rules differently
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
