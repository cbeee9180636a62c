package record

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"jeton/cmd/internal/cli"
	"jeton/internal/text/spelling"
	"jeton/internal/text/timevalue"
	"jeton/model/resource"
)

// rulesFlag is the value of --rule. Only the node checks the lists of a rule.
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
	for _, condition := range splitConditions(conditions) {
		key, values, _ := strings.Cut(condition, "=")
		if fault := ruleKeyFault(key); fault != "" {
			faults = append(faults, fault)
		} else if key != "expires" {
			resource.Set(rule, key, append(resource.Value[[]string](rule, key), strings.Split(values, ",")...))
		} else if err := setExpiry(rule, values); err != nil {
			faults = append(faults, "expires= "+err.Error())
		}
	}
	if faults != nil {
		return errors.New(cli.ListFaults(faults))
	}
	rules[name] = rule
	return nil
}

// splitConditions splits a rule at its spaces, except for the spaces in a time, as in expires=2027-06-01 14:00 UTC.
func splitConditions(text string) (conditions []string) {
	for _, word := range strings.Fields(text) {
		last := len(conditions) - 1
		isCondition := strings.Contains(word, "=") || ruleKeyFault(word) == ""
		if !isCondition && last >= 0 && strings.HasPrefix(conditions[last], "expires=") {
			conditions[last] += " " + word
		} else {
			conditions = append(conditions, word)
		}
	}
	return conditions
}

func setExpiry(rule resource.Body, text string) error {
	if rule["expires"] != nil {
		return errors.New("is given twice; keep one of the values")
	}
	expires, err := timevalue.ReadDeadline(text, time.Now())
	if err == nil {
		resource.Set(rule, "expires", timevalue.InstantText(expires))
	}
	return err
}

// ruleExpiry returns the zero time for a permanent rule.
func ruleExpiry(rule resource.Body) time.Time {
	expires, _ := timevalue.ParseInstant(resource.Value[string](rule, "expires")) // a node or setExpiry has checked it
	return expires
}

// noteExpiries shows the time that each duration has become.
func (rules rulesFlag) noteExpiries(p *cli.Program) {
	for _, name := range slices.Sorted(maps.Keys(rules)) {
		if expires := ruleExpiry(rules[name]); !expires.IsZero() {
			noteExpiry(p, name, expires)
		}
	}
}

func noteExpiry(p *cli.Program, rule string, expires time.Time) {
	if expires.After(time.Now()) {
		p.Notef("note: the rule %s expires at %s", rule, timevalue.InstantText(expires))
	} else {
		p.Notef("note: the rule %s admits nothing, because it already expired at %s", rule, timevalue.InstantText(expires))
	}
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
	case spelling.Negations(key) > 0:
		return spelling.NoNegations
	case meant != "":
		return fmt.Sprintf("%q is not a key; did you mean %s=?", key, meant)
	}
	return fmt.Sprintf("%s is not a key; begin each condition with one of %s=, and write no space between its values", cli.QuoteValue(key), strings.Join(keys, "=, "))
}
