package rolemapping

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/strictjson"
	"jeton/internal/text/wildcard"
)

// Each session evaluates all rules after each change of a mapping, so these limits bound that cost.
const (
	maxRules        = 64 << 10 // bytes of JSON
	maxDepth        = 10       // rules within rules
	maxValue        = 1024     // bytes of one string
	maxInstructions = 10_000   // of all regular expressions in one mapping
)

// Parse reads the JSON of a mapping's rules. Its error is a message for people.
func Parse(text json.RawMessage) (*Rule, error) {
	if len(text) == 0 || string(text) == "null" {
		return nil, errors.New("a role mapping needs [rules]")
	}
	if !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		return nil, errors.New(`[rules] must be a JSON object, such as {"field": {"groups": "platform-team"}}`)
	}
	if len(text) > maxRules {
		return nil, fmt.Errorf("[rules] may have at most %d bytes, but have %d; use a group, or several mappings", maxRules, len(text))
	}
	// A rule takes up to two levels of JSON, and a list of values one more.
	r := strictjson.NewReader(text, 2*maxDepth+1, jsonErrors{})
	r.UseNumber()
	tree, err := r.Value("rules")
	if err == nil && !r.AtEnd() {
		err = errors.New("something follows the first rule; combine rules with [any] or [all]")
	}
	var rule *Rule
	if err == nil {
		rule, err = new(parser).rule(tree, "rules", 1)
	}
	if err != nil {
		return nil, fmt.Errorf("invalid [rules]: %w", err)
	}
	return rule, nil
}

var errTooDeep = fmt.Errorf("they may be nested at most %d deep", maxDepth)

type jsonErrors struct{}

func (jsonErrors) Malformed(error) error { return errors.New("they are not JSON") }
func (jsonErrors) TooDeep(string) error  { return errTooDeep }
func (jsonErrors) Duplicate(key, _ string) error {
	return fmt.Errorf("an object has [%.100s] twice; combine rules with [any] or [all]", key)
}

// parser turns decoded JSON into a Rule.
type parser struct{ instructions int }

// onlyMember returns the member of an object that must have exactly one.
func onlyMember(tree any, within string) (key string, value any, err error) {
	object, _ := tree.(map[string]any)
	if len(object) == 1 {
		for key, value := range object {
			return key, value, nil
		}
	}
	return "", nil, fmt.Errorf("[%s] needs an object with exactly one key; combine rules with [any] or [all]", within)
}

func (p *parser) rule(tree any, within string, depth int) (*Rule, error) {
	if depth > maxDepth {
		return nil, errTooDeep
	}
	key, value, err := onlyMember(tree, within)
	if err != nil {
		return nil, err
	}
	parts, isList := value.([]any)
	switch key {
	case opField:
		return p.field(value)
	case opExcept:
		if within != opAll {
			return nil, errors.New("[except] is only allowed directly inside [all]")
		}
		parts = []any{value}
	case opAny, opAll:
		if !isList {
			return nil, fmt.Errorf("[%s] needs a list of rules", key)
		}
	default:
		return nil, fmt.Errorf("[%.100s] is not a rule; use [any], [all], [field] or [except]", key)
	}
	rule := &Rule{op: key, parts: make([]*Rule, len(parts))}
	for i, part := range parts {
		if rule.parts[i], err = p.rule(part, key, depth+1); err != nil {
			return nil, err
		}
	}
	return rule, nil
}

// claimField matches the field of a claim. Elasticsearch's manual escapes its parentheses.
var (
	claimField  = lazyregexp.New(`^metadata\.oidc\\?\((.+?)\\?\)$`)
	nestedField = lazyregexp.New(`^metadata\.oidc\\?\((.+?)\\?\)(\..+)$`)
)

// ClaimField returns the name of the field that has a claim.
func ClaimField(claim string) string { return "metadata.oidc(" + claim + ")" }

// NestedField returns the name of the field for a path such as realm_access.roles. Earlier releases
// refused this form, so none of their mappings begins to grant by a nested claim.
func NestedField(path string) string {
	claim, member, _ := strings.Cut(path, ".")
	return strings.TrimSuffix(ClaimField(claim)+"."+member, ".")
}

func parseField(name string) (field, error) {
	if match := claimField.FindStringSubmatch(name); match != nil {
		return field{claim: match[1]}, nil
	}
	if match := nestedField.FindStringSubmatch(name); match != nil {
		return field{claim: match[1] + match[2], nested: true}, nil
	}
	if name != Username && name != Groups && name != realmName && name != dn {
		return field{}, fmt.Errorf("people have no field [%.100s]; use [username], [groups], [realm.name] or [%s]", name, ClaimField("CLAIM"))
	}
	return field{name: name}, nil
}

func (p *parser) field(tree any) (*Rule, error) {
	name, given, err := onlyMember(tree, opField)
	if err != nil {
		return nil, err
	}
	rule := &Rule{op: opField}
	if rule.field, err = parseField(name); err != nil {
		return nil, err
	}
	values, isList := given.([]any)
	if !isList {
		values = []any{given}
	}
	if len(values) == 0 {
		return nil, fmt.Errorf("the field [%.100s] needs at least one value", name)
	}
	for _, value := range values {
		if value == nil {
			rule.null = true
			continue
		}
		// Within except, a group that can never match would keep nobody out.
		if _, isString := value.(string); !isString && rule.field.claim == "" {
			return nil, fmt.Errorf("a value of [%s] must be a string or null; put a number in quotes", name)
		}
		pattern, err := p.pattern(value)
		if err != nil {
			return nil, fmt.Errorf("a value of [%.100s] %w", name, err)
		}
		rule.patterns = append(rule.patterns, pattern)
	}
	return rule, nil
}

// pattern reads one value. As in Elasticsearch, ? and \ are only special in a string that has a star.
func (p *parser) pattern(given any) (pattern, error) {
	var v value
	switch given := given.(type) {
	case json.Number:
		v.text = normalNumber(given.String())
	case bool:
		v.text = strconv.FormatBool(given)
	case string:
		v = value{given, true}
	default:
		return pattern{}, errors.New("must be a string, a number, a boolean or null")
	}
	switch {
	case !v.isString && otherBooleans[v.text] != nil:
		return pattern{value: v, near: func(s spelled) bool { return slices.Contains(otherBooleans[v.text], s.folded) }}, nil
	case v.isString && len(v.text) > maxValue:
		return pattern{}, fmt.Errorf("may have at most %d bytes", maxValue)
	case isExpression(v.text):
		return p.regexp(v)
	case strings.Contains(v.text, "*"):
		return pattern{v, func(s string) bool { return wildcard.Match(v.text, s) }, nearText(v.text, true)}, nil
	}
	return pattern{value: v, near: nearText(v.text, false)}, nil
}

// isExpression reports whether a value is a regular expression. A group such as /top/team is not.
func isExpression(text string) bool {
	return len(text) > 1 && strings.HasPrefix(text, "/") && strings.HasSuffix(text, "/")
}

// luceneOperator finds the complement, intersection and interval of Elasticsearch's expressions. Go
// would match them as characters, so that a copied [except] would keep nobody out.
var luceneOperator = lazyregexp.New(`^(?:[^\\]|\\.)*?([~&<])`)

func (p *parser) regexp(v value) (pattern, error) {
	expression := v.text[1 : len(v.text)-1]
	if found := luceneOperator.FindStringSubmatch(expression); found != nil {
		return pattern{}, fmt.Errorf("has Lucene's operator [%s], which Jeton does not support; put a backslash before it to match the character", found[1])
	}
	parsed, err := syntax.Parse(expression, syntax.Perl|syntax.DotNL)
	if err != nil {
		return pattern{}, fmt.Errorf("is not a regular expression: %w", err)
	}
	program, err := syntax.Compile(parsed.Simplify())
	if err != nil {
		return pattern{}, fmt.Errorf("is not a regular expression: %w", err)
	}
	if p.instructions += len(program.Inst); p.instructions > maxInstructions {
		return pattern{}, errors.New("makes the regular expressions too complex; use smaller repeat counts, or wildcards")
	}
	whole, err := regexp.Compile(`^(?s:` + expression + `)$`)
	if err != nil {
		return pattern{}, fmt.Errorf("is not a regular expression: %w", err)
	}
	return pattern{v, whole.MatchString, nearExpression(expression, whole)}, nil
}
