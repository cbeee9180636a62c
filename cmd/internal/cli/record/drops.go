package record

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/cmd/internal/cli"
	"jeton/internal/text/shell"
	"jeton/model/resource"
	"jeton/model/rolemapping"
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

// ConfirmDrops warns about the values and conditions that an update drops, and then asks a terminal. A script needs
// --yes only to drop a condition. With create --replace, the user has already asked for a replacement.
func (w *Writing) ConfirmDrops(p *cli.Program, before, after Lists, conditions ...string) error {
	var drops []string
	if conditions != nil {
		drops = []string{resource.DescribeDropped(conditions)}
	}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		kept := func(value string) bool { return slices.Contains(after[name], value) }
		switch dropped := strings.Join(slices.DeleteFunc(slices.Clone(before[name]), kept), ", "); {
		case dropped == "":
		case kept("*"):
			drops = append(drops, dropped+" from "+name+", which now has *")
		default:
			drops = append(drops, dropped+" from "+name)
		}
	}
	if drops == nil || w.Verb != Update {
		return nil
	}
	loss := "this update drops " + strings.Join(drops, ", and ")
	if conditions != nil && !*w.yes {
		return p.ConfirmMistake(loss, "keep the conditions as shown above", false)
	}
	return p.ConfirmLoss(loss, "to keep a value, give it again beside the new ones", *w.yes)
}

// howToKeep returns the user's command with the conditions of kept. The flags that have conditions are written again
// from kept, and the other flags are repeated.
func (g *group) howToKeep(c *cli.Client, cmd *cobra.Command, name string, kept resource.Body) string {
	var input string
	flags := map[string][]string{}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if list, isList := f.Value.(pflag.SliceValue); isList {
			flags[f.Name] = list.GetSlice()
		} else if f.Changed && f.Name != "node-url" { // Command adds the connection flags
			flags[f.Name] = []string{f.Value.String()}
		}
	})
	switch g.kind {
	case resource.Trusts:
		flags["claim"] = claimsFlag(resource.Value[map[string]string](kept, "claims")).list()
	case resource.RoleMappings:
		a, simple := rolemapping.AudienceOf(kept["rules"])
		if flags["rules-file"] = nil; !simple {
			a, flags["rules-file"] = rolemapping.Audience{}, []string{"-"}
			input = "printf %s " + shell.Quote(resource.Readable(kept["rules"], "")) + " | "
		}
		flags["group"], flags["username"], flags["claim"] = a.Groups, a.Usernames, a.Claims
	case resource.Services:
		allow, _ := resource.Lookup(g.kind.Fields, "allow")
		rules, parsed := resource.Value[map[string]resource.Body](kept, "allow"), rulesFlag{}
		flags["rule"] = nil
		for _, rule := range slices.Sorted(maps.Keys(cmd.Flag("rule").Value.(rulesFlag))) {
			text := allow.Describe(rule, rules[rule])
			if parsed.Set(text) != nil || !reflect.DeepEqual(parsed[rule], rules[rule]) {
				return "use 'jeton export' and 'jeton apply', because --rule takes no value with a space or a comma"
			}
			flags["rule"] = append(flags["rule"], text)
		}
	}
	var words []string
	for _, flag := range slices.Sorted(maps.Keys(flags)) {
		separator := " "
		if cmd.Flag(flag).NoOptDefVal != "" {
			separator = "="
		}
		for _, value := range flags[flag] {
			words = append(words, "--"+flag+separator+shell.Quote(value))
		}
	}
	return "run: " + input + c.Command(cmd.CommandPath(), strings.Join(words, " "), name)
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
		case isList(f), kind == resource.RoleMappings && f.Key == "rules":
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
