package workload

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/go-jose/go-jose/v4/json"

	"jeton/internal/text/wildcard"
)

// maxPointer limits the name of a claim, as a JSON pointer. It also bounds the memory of Claims.
const maxPointer = 512

// Claims are the values in a token that a condition can match, sorted by their JSON pointers.
// Numbers and booleans are written as in JSON. An element of an array is also a value of the array.
// Null and objects are not values.
type Claims []Claim

// Claim is one value of a token.
type Claim struct{ Pointer, Value string }

// Claims returns the token's values.
func (s *Signed) Claims() Claims {
	claims := flatten(nil, "", s.payload)
	slices.SortFunc(claims, func(a, b Claim) int {
		return cmp.Or(strings.Compare(a.Pointer, b.Pointer), strings.Compare(a.Value, b.Value))
	})
	return slices.Clone(slices.Compact(claims)) // without spare capacity, because it is cached
}

func flatten(claims Claims, pointer string, value any) Claims {
	if len(pointer) > maxPointer {
		return claims
	}
	if text, ok := scalar(value); ok {
		return append(claims, Claim{pointer, text})
	}
	switch value := value.(type) {
	case map[string]any:
		for name, member := range value {
			claims = flatten(claims, pointer+"/"+pointerEscapes.Replace(name), member)
		}
	case []any:
		for i, element := range value {
			if text, ok := scalar(element); ok {
				claims = append(claims, Claim{pointer, text})
			}
			claims = flatten(claims, pointer+"/"+strconv.Itoa(i), element)
		}
	}
	return claims
}

func scalar(value any) (string, bool) {
	switch value := value.(type) {
	case string:
		return value, true
	case json.Number:
		return value.String(), true
	case bool:
		return strconv.FormatBool(value), true
	}
	return "", false
}

// At returns the values that have the pointer.
func (c Claims) At(pointer string) Claims {
	start, _ := slices.BinarySearchFunc(c, pointer, func(claim Claim, pointer string) int { return strings.Compare(claim.Pointer, pointer) })
	end := start
	for end < len(c) && c[end].Pointer == pointer {
		end++
	}
	return c[start:end]
}

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

// Pointer returns the JSON pointer (RFC 6901) for the name of a claim. A name that begins with a
// slash is one already.
func Pointer(name string) string {
	if strings.HasPrefix(name, "/") {
		return name
	}
	return "/" + pointerEscapes.Replace(name)
}

// Condition requires that one value of a claim matches a pattern, in which * stands for any text.
type Condition struct {
	Claim, Pattern string // as the trust has them
	pointer        string
}

// Values returns the token's values of the condition's claim.
func (c Condition) Values(claims Claims) Claims { return claims.At(c.pointer) }

// Holds reports whether the token meets the condition.
func (c Condition) Holds(claims Claims) bool {
	return slices.ContainsFunc(c.Values(claims), func(claim Claim) bool { return wildcard.MatchStars(c.Pattern, claim.Value) })
}

// Conditions are what a trust requires, sorted by claim.
type Conditions []Condition

// Compile returns the conditions for the claims of a trust.
func Compile(claims map[string]string) (Conditions, error) {
	conditions := make(Conditions, 0, len(claims))
	for name, pattern := range claims {
		conditions = append(conditions, Condition{name, pattern, Pointer(name)})
	}
	slices.SortFunc(conditions, func(a, b Condition) int {
		return cmp.Or(strings.Compare(a.pointer, b.pointer), strings.Compare(a.Claim, b.Claim))
	})
	if len(conditions) == 0 {
		return nil, errors.New("a trust needs at least one claim")
	}
	for _, c := range conditions {
		switch p := c.pointer; {
		case c.Claim == "":
			return nil, errors.New("the name of a claim is empty")
		case len(p) > maxPointer:
			return nil, fmt.Errorf("the name of the claim [%s] is longer than %d bytes, the limit", Excerpt(c.Claim), maxPointer)
		case strings.Count(p, "~") != strings.Count(p, "~0")+strings.Count(p, "~1"):
			return nil, fmt.Errorf("the claim [%s] is not a valid JSON pointer: write ~0 for ~ and ~1 for / in a name", Excerpt(c.Claim))
		}
	}
	return conditions, nil
}

// ForkEvent is met by a GitHub or Forgejo job that a stranger's pull request has started, although
// its other claims are those of the base branch. Such a token matches only a trust that has exactly
// this condition.
var ForkEvent = Condition{"event_name", "pull_request_target", "/event_name"}

// RefusesFork reports whether the token meets ForkEvent and the conditions do not ask for that.
func (cs Conditions) RefusesFork(claims Claims) bool {
	return ForkEvent.Holds(claims) &&
		!slices.ContainsFunc(cs, func(c Condition) bool { return c.pointer == ForkEvent.pointer && c.Pattern == ForkEvent.Pattern })
}

// Match reports whether the token meets all conditions. No token matches an empty list.
func (cs Conditions) Match(claims Claims) bool {
	for _, c := range cs {
		if !c.Holds(claims) {
			return false
		}
	}
	return len(cs) > 0 && !cs.RefusesFork(claims)
}

// Failed returns the names of the claims because of which the token does not match.
func (cs Conditions) Failed(claims Claims) []string {
	var failed []string
	for _, c := range cs {
		if !c.Holds(claims) {
			failed = append(failed, c.Claim)
		}
	}
	if cs.RefusesFork(claims) && !slices.Contains(failed, ForkEvent.Claim) {
		failed = append(failed, ForkEvent.Claim)
	}
	return failed
}
