package workload

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func parsePayload(payload string) (*Signed, error) {
	b64 := base64.RawURLEncoding.EncodeToString
	return Parse(b64([]byte(`{"alg":"ES256"}`)) + "." + b64([]byte(payload)) + ".")
}

func claimsIn(t testing.TB, payload string) Claims {
	t.Helper()
	signed, err := parsePayload(payload)
	if err != nil {
		t.Fatal(err)
	}
	return signed.Claims()
}

func compiled(t testing.TB, claims map[string]string) Conditions {
	t.Helper()
	conditions, err := Compile(claims)
	if err != nil {
		t.Fatal(err)
	}
	return conditions
}

const manyTypes = `{"ref":"refs/heads/main","id":9007199254740993,"protected":true,"sha":null,"empty":"",
	"groups":["a","b/c",7,null,{"name":"d"}],"kubernetes.io":{"namespace":"shop"},"a/b":{"c~d":"e"},"a":{"b":"f"}}`

func TestAConditionMatchesAValueOfAnyTypeExactlyOrWithStars(t *testing.T) {
	claims := claimsIn(t, manyTypes)
	for want, conditions := range map[bool][]string{
		true: {
			"ref=refs/heads/main", "/ref=refs/*", "ref=*", "ref=*/heads/*n", "id=9007199254740993", "protected=true", "empty=", "empty=*",
			"groups=a", "groups=b/*", "groups=7", "/groups/1=b/c", "/groups/4/name=d", "/kubernetes.io/namespace=shop", "/a~1b/c~0d=e", "/a/b=f",
		},
		false: {
			"ref=refs/heads/mai", "ref=refs/heads/Main", "ref=refs/heads/ma.n", "ref=refs/heads/mai?", "ref=refs/heads/main*main", "Ref=*",
			"id=9007199254740992", "protected=1", "sha=null", "sha=*", "sha=", "absent=*", "absent=", "groups=d", "/groups/0=b/c",
			"kubernetes.io=*", "kubernetes.io/namespace=shop", "a/b=f",
		},
	} {
		for _, condition := range conditions {
			name, pattern, _ := strings.Cut(condition, "=")
			if got := compiled(t, map[string]string{name: pattern}).Match(claims); got != want {
				t.Errorf("%s: %v, want %v", condition, got, want)
			}
		}
	}
}

func TestAForksEventPassesOnlyATrustThatNamesIt(t *testing.T) {
	claims := claimsIn(t, `{"repository_id":"42","event_name":"pull_request_target"}`)
	for event, want := range map[string]bool{"": false, "*": false, "pull_request*": false, "pull_request_target": true} {
		trust := map[string]string{"repository_id": "42"}
		if event != "" {
			trust["event_name"] = event
		}
		if c := compiled(t, trust); c.Match(claims) != want || slices.Equal(c.Failed(claims), []string{"event_name"}) == want {
			t.Errorf("event_name=%s fails on %q", event, c.Failed(claims))
		}
	}
}

func TestInvalidClaimNamesAreRefused(t *testing.T) {
	for _, claims := range []map[string]string{nil, {"": "x"}, {"/a~": "x"}, {"/a~2": "x"}, {strings.Repeat("a", maxPointer): "x"}} {
		if conditions, err := Compile(claims); err == nil || conditions.Match(nil) {
			t.Errorf("%q was accepted", claims)
		}
	}
}

// The matcher agrees with a regular expression, and the index with the matcher.
func FuzzMatch(f *testing.F) {
	f.Add(manyTypes, "ref", "refs/*/m*n")
	f.Add(manyTypes, "/groups", "*")
	f.Add(`{"a":["abab","ab"]}`, "a", "*ab*ab*")
	f.Add(`{"a":"aba"}`, "a", "ab*ba")
	f.Fuzz(func(t *testing.T, payload, name, pattern string) {
		signed, err := parsePayload(payload)
		conditions, invalid := Compile(map[string]string{name: pattern})
		if err != nil || invalid != nil || !utf8.ValidString(pattern) || len(pattern) > 1000 {
			return
		}
		claims := signed.Claims()
		expression := regexp.MustCompile(`(?s)^` + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, `.*`) + `$`)
		want := !conditions.RefusesFork(claims) &&
			slices.ContainsFunc(claims, func(c Claim) bool { return c.Pointer == Pointer(name) && expression.MatchString(c.Value) })
		var index Index[int]
		index.Add(1, conditions)
		if got, found := conditions.Match(claims), index.Match(nil, claims); got != want || (len(found) == 1) != want || len(found) > 1 {
			t.Errorf("the matcher says %v and the index %v, want %v", got, found, want)
		}
	})
}

func TestTheIndexFindsWhatAScanFinds(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	word := func(alphabet string) (s string) {
		for range random.IntN(5) {
			s += string(alphabet[random.IntN(len(alphabet))])
		}
		return s
	}
	var index Index[int]
	trusts, matches := map[int]Conditions{}, 0
	for range 3000 {
		id := random.IntN(100)
		if old, ok := trusts[id]; ok {
			index.Remove(id, old)
		}
		wanted := map[string]string{}
		for range 1 + random.IntN(3) {
			wanted[string(rune('p'+random.IntN(9)))] = word("ab**")
		}
		trusts[id] = compiled(t, wanted)
		index.Add(id, trusts[id])

		claims := claimsIn(t, fmt.Sprintf(`{"p":%q,"q":%q,"r":[%q,%q]}`, word("ab"), word("ab"), word("ab"), word("ab")))
		var want []int
		for id, conditions := range trusts {
			if conditions.Match(claims) {
				want = append(want, id)
			}
		}
		got := index.Match(nil, claims)
		slices.Sort(got)
		if slices.Sort(want); !slices.Equal(got, want) {
			t.Fatalf("%q: found %v, want %v", claims, got, want)
		}
		matches += len(want)
	}
	for id, conditions := range trusts {
		index.Remove(id, conditions)
	}
	if !index.Empty() || len(index.byValue) > 0 || matches < 1000 {
		t.Errorf("empty at the end: %v; %d matches", index.Empty(), matches)
	}
}
