package rolemapping_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"jeton/model/person"
	"jeton/model/rolemapping"
)

func ann() *person.Claims {
	return &person.Claims{
		Issuer: "https://id.example", Subject: "u1", Realm: "corp", Name: "ann@example.com",
		Groups: []string{"platform", "/top/team", `CORP\ops`}, GroupsKnown: true,
		Other: map[string]json.RawMessage{
			"level": json.RawMessage("7.0"), "id": json.RawMessage("9007199254740993"),
			"staff": json.RawMessage("true"), "sites": json.RawMessage(`["oslo", "rome"]`), "none": json.RawMessage("[]"),
		},
	}
}

func field(name, value string) string { return fmt.Sprintf(`{"field": {%q: %s}}`, name, value) }
func except(rule string) string       { return `{"all": [{"except": ` + rule + `}]}` }
func anyOf(rules ...string) string    { return `{"any": [` + strings.Join(rules, ",") + `]}` }
func allOf(rules ...string) string    { return `{"all": [` + strings.Join(rules, ",") + `]}` }

func matches(t *testing.T, rules string, claims *person.Claims) bool {
	t.Helper()
	rule, err := rolemapping.Parse(json.RawMessage(rules))
	if err != nil {
		t.Fatalf("%s: %v", rules, err)
	}
	return rule.Matches(subject(claims))
}

func subject(claims *person.Claims) *rolemapping.Subject {
	return rolemapping.NewSubject(claims, claims.Session())
}

var member, outsider = field("groups", `"platform"`), field("groups", `"sales"`)

// verdicts says whether each rule matches Ann.
var verdicts = map[string]bool{
	member: true, outsider: false,
	field("groups", `["sales", "platform"]`):               true,
	field("groups", `"plat"`):                              false,
	field("groups", `"/top/team"`):                         true,
	field("groups", `"/top/*"`):                            true,
	field("groups", `"CORP\\ops"`):                         true,
	field("groups", `"platfor?"`):                          false,
	field("groups", `"p*r?"`):                              true,
	field("groups", `"/plat(form|e)/"`):                    true,
	field("groups", `"/plat|form/"`):                       false,
	field("groups", `"/R\\&D/"`):                           false,
	field("groups", "null"):                                false,
	field("username", `"*@example.com"`):                   true,
	field("username", `"*@example.co"`):                    false,
	field("realm.name", `"corp"`):                          true,
	field("dn", "null"):                                    true,
	field("metadata.oidc(sub)", `"u1"`):                    true,
	field("metadata.oidc(iss)", `"https://other.example"`): false,
	field("metadata.oidc(level)", "7"):                     true,
	field("metadata.oidc(id)", "9007199254740993"):         true,
	field("metadata.oidc(id)", "9007199254740992"):         false,
	field(`metadata.oidc\(staff\)`, "true"):                true,
	field("metadata.oidc(staff)", "false"):                 false,
	field("metadata.oidc(sites)", `"rome"`):                true,
	field("metadata.oidc(none)", "null"):                   true,
	field("metadata.oidc(absent)", "null"):                 true,

	anyOf(outsider, member): true, allOf(outsider, member): false, anyOf(): false, allOf(): true,
}

func TestRulesMatchAsInElasticsearch(t *testing.T) {
	for rules, want := range verdicts {
		if matches(t, rules, ann()) != want || matches(t, except(rules), ann()) == want {
			t.Errorf("%s should be %v, and its exception the opposite", rules, want)
		}
	}
}

func TestWhatIsUnknownGrantsNothingEitherWay(t *testing.T) {
	claims := ann()
	claims.Groups, claims.GroupsKnown, claims.NameUnverified, claims.Withheld = nil, false, true, []string{"email"}
	staff := field("metadata.oidc(staff)", "true")
	for _, unknown := range []string{
		member, field("groups", "null"), field("groups", `"*"`), field("username", `"*"`), field("username", `"bob"`),
		field("metadata.oidc(email)", `"*"`), field("metadata.oidc(email)", "null"),
	} {
		for _, rules := range []string{unknown, except(unknown), except(except(unknown)), anyOf(unknown, except(unknown)), except(allOf(staff, unknown))} {
			if matches(t, rules, claims) {
				t.Errorf("%s matches", rules)
			}
		}
		if !matches(t, anyOf(unknown, staff), claims) {
			t.Errorf("%s hides an alternative that is known", unknown)
		}
	}
}

var mistakes = map[string]string{
	"":                                      "needs [rules]",
	`"text"`:                                "must be a JSON object",
	"{":                                     "not JSON",
	"{}":                                    "exactly one key",
	member + member:                         "something follows",
	`{"any": [], "all": []}`:                "exactly one key",
	`{"any": [], "any": []}`:                "[any] twice",
	`{"all": ` + member + `}`:               "needs a list",
	`{"none": []}`:                          "[none] is not a rule",
	`{"except": ` + member + `}`:            "only allowed directly inside [all]",
	anyOf(`{"except": ` + member + `}`):     "only allowed directly inside [all]",
	`{"field": {"groups": "a", "dn": "b"}}`: "exactly one key",
	field("group", `"a"`):                   "no field [group]",
	field("metadata.email", `"a"`):          "metadata.oidc(CLAIM)",
	field("groups", "[]"):                   "at least one value",
	field("groups", "42"):                   "put a number in quotes",
	field("metadata.oidc(a)", `[["a"]]`):    "must be a string, a number",
	field("groups", `"/a)|(b/"`):            "not a regular expression",
	field("groups", `"/~(admins)/"`):        "Lucene's operator [~]",
	field("groups", `"/team<1-5>/"`):        "Lucene's operator [<]",
	field("groups", quoted("a", 1025)):      "at most 1024 bytes",
	field("groups", quoted("a", 64<<10)):    "at most 65536 bytes",
	field("groups", `"/`+strings.Repeat("a{1000}", 11)+`/"`): "too complex",
	nested(11):   "at most 10 deep",
	nested(4000): "at most 10 deep",
}

func quoted(s string, count int) string { return `"` + strings.Repeat(s, count) + `"` }

func nested(depth int) string {
	return strings.Repeat(`{"all":[`, depth-1) + field("groups", `["platform"]`) + strings.Repeat("]}", depth-1)
}

func TestAMistakeInRulesIsNamed(t *testing.T) {
	for rules, want := range mistakes {
		if _, err := rolemapping.Parse(json.RawMessage(rules)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.200s: got %v, want %q", rules, err, want)
		}
	}
	if !matches(t, nested(10), ann()) {
		t.Error("the deepest rule does not match")
	}
}

func TestAMappingThatMatchesEverybodyHasAWarning(t *testing.T) {
	realm := field("realm.name", `"corp"`)
	for rules, want := range map[string]bool{
		realm: true, except(realm): true, except(member): true, allOf(): true, anyOf(member, realm): true,
		field("username", `"*"`):                       true,
		field("username", `"*@*"`):                     true,
		field("username", `"/.+/"`):                    true,
		field("groups", `"*"`):                         true,
		field("metadata.oidc(email_verified)", "true"): true,

		member: false, allOf(realm, member): false, anyOf(): false,
		field("username", `"*@example.com"`):        false,
		field("metadata.oidc(hd)", `"example.com"`): false,
	} {
		m := rolemapping.Mapping{Enabled: true, Rules: json.RawMessage(rules)}
		if got := m.MatchesEverybody(); got != want || want && !strings.Contains(m.Warnings()[0], "match everybody") {
			t.Errorf("%s has a warning: %v", rules, got)
		}
		if m.Enabled = false; m.Warnings() != nil {
			t.Errorf("%s has a warning although it is disabled", rules)
		}
	}
}

// Whatever the rules are, somebody gains nothing if the provider says less about them.
func FuzzKnowingLessNeverGrantsMore(f *testing.F) {
	for rules := range verdicts {
		f.Add(except(rules))
	}
	f.Fuzz(func(t *testing.T, rules string) {
		rule, err := rolemapping.Parse(json.RawMessage(rules))
		if err != nil {
			return
		}
		less := ann()
		less.Groups, less.GroupsKnown, less.NameUnverified, less.Withheld = less.Groups[1:], false, true, []string{"staff"}
		delete(less.Other, "staff")
		if rule.Matches(subject(less)) && !rule.Matches(subject(ann())) {
			t.Errorf("%s matches only with fewer claims", rules)
		}
	})
}

func TestAnExpressionThatLuceneReadsDifferentlyHasAWarning(t *testing.T) {
	for expression, operator := range map[string]string{
		`"ext-".*`: `"`, `ext-@`: "@", `@-ext`: "@", `ext@admin`: "@", `(a@|b.*)`: "@", `@example\.com`: "@", `ext-@@example\.com`: "@",
		`ext\\@`: "@", `ext@.*`: "@", `ext|#`: "#", `ext[0-9]+?`: "+?", `ext-a{2}?`: "}?", `ext$.*`: "$", `ext^a`: "^", `.*@a\.com|ext-@`: "@",

		`ext-.*`: "", `.*@example\.com`: "", `[a-z]+@(a|b)\.com`: "", `.*@.*\.example\.com`: "", `ext-\@\#\"`: "", `ext[]@#"$^]`: "",
		`^a$|^b$`: "", `(?i)^ext-.*?`: "", `a\+?`: "", `[^a]b`: "", `[[:alpha:]@]x`: "", `\Qa@\E`: "", `a\p{L}?`: "",
	} {
		value, _ := json.Marshal("/" + expression + "/")
		rule := field("groups", string(value))
		for _, rules := range []string{rule, allOf(member, `{"except":`+rule+`}`)} {
			m := rolemapping.Mapping{Enabled: true, Rules: json.RawMessage(rules)}
			got := strings.Join(m.Warnings(), "\n")
			if strings.Contains(got, "Lucene") != (operator != "") || operator != "" && !strings.Contains(got, "has ["+operator+"]") {
				t.Errorf("%s has the warnings %q", rules, got)
			}
			if operator == "@" && !strings.Contains(got, `: write \@`) {
				t.Errorf("the first advice must not widen a grant: %s", got)
			}
		}
	}
}
