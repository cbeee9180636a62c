package record

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/cmd/internal/cli"
	"jeton/internal/resource"
	"jeton/internal/text/levenshtein"
	"jeton/internal/text/spelling"
)

// rulesFlag is the value of --rule. Only the node checks the values of a rule.
type rulesFlag map[string]resource.Body

func (rulesFlag) Type() string { return "'NAME: KEY=VALUE,VALUE ...'" }

func (rulesFlag) String() string { return "" }

func (rules rulesFlag) Set(text string) error {
	name, conditions, named := strings.Cut(text, ":")
	switch {
	case !named:
		return errors.New("must begin with the rule's name and a colon, as in --rule 'web: accounts=shop/web,shop/app methods=GET'")
	case rules[name] != nil:
		return errors.New("another --rule has the same name; give each rule its own")
	}
	rule := resource.Body{}
	var faults []string
	for _, condition := range strings.Fields(conditions) {
		key, values, _ := strings.Cut(condition, "=")
		if fault := ruleKeyFault(key); fault != "" {
			faults = append(faults, fault)
		}
		resource.Set(rule, key, append(resource.Value[[]string](rule, key), strings.Split(values, ",")...))
	}
	if faults != nil {
		return errors.New(cli.ListFaults(faults))
	}
	rules[name] = rule
	return nil
}

// noteBothNeeded corrects the belief that a rule's accounts and roles are alternatives.
func (rules rulesFlag) noteBothNeeded(p *cli.Program) {
	for _, name := range slices.Sorted(maps.Keys(rules)) {
		if rules[name]["accounts"] != nil && rules[name]["roles"] != nil {
			p.Notef("note: a caller must match both accounts and roles of the rule %s; if either should be enough, write two rules", name)
		}
	}
}

// ruleKeyFault says what is wrong with the key of a condition, or returns "".
func ruleKeyFault(key string) string {
	allow, _ := resource.Lookup(resource.Services.Fields, "allow")
	var keys []string
	for _, f := range allow.Fields {
		keys = append(keys, f.Key)
	}
	switch meant := cli.Nearest(key, keys); {
	case key == "":
		return "write no space around ="
	case meant == key:
		return ""
	case levenshtein.Negations(key) > 0:
		return spelling.NoNegations
	case meant != "":
		return fmt.Sprintf("%q is not a key; did you mean %s=?", key, meant)
	}
	return fmt.Sprintf("%s is not a key; begin each condition with one of %s=, and write no space between its values", cli.QuoteValue(key), strings.Join(keys, "=, "))
}
