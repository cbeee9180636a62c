package apply

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"jeton/internal/text/safetext"
	"jeton/internal/text/spelling"
)

// unknown reports a key that is not among the known ones. value may be nil.
func (r *reader) unknown(key, value *yaml.Node, known []string) {
	advice := "the keys here are " + strings.Join(known, ", ")
	switch near := spelling.Nearest(key.Value, known, min(len(key.Value)/3+1, 3)); {
	case slices.Contains([]string{"token", "tokens", "password", "secret"}, key.Value):
		advice = "these files hold no secrets: add a trust, or run `jeton token create`"
	case near != "":
		advice = fmt.Sprintf("did you mean %q?", near)
	case slices.Contains(known, "enabled") && strings.HasPrefix(strings.ToLower(key.Value), "disable"):
		advice = "to disable it, write `enabled: false`"
	case spelling.Negations(key.Value) > 0 || value != nil && denies.MatchString(value.Value):
		advice = r.noNegations()
	}
	r.fail(key, "unknown key %s; %s", quote(key.Value), advice)
}

// denies matches the value of keys such as Istio's action. Removing that line would leave a grant.
var denies = regexp.MustCompile(`^(?i:deny|forbid|block|reject)`)

func (r *reader) noNegations() string {
	if r.current.Kind == "service" {
		return spelling.NoNegations
	}
	return "Jeton has no negations or denials, so list only what is allowed"
}

// listExamples are for the keys whose values are not roles.
var listExamples = map[string]string{"accounts": "shop/web, billing/*", "methods": "GET, POST", "paths": "/orders, /carts", "public": "/healthz, /docs"}

// notAList reports a map, or a string with several values, in the place of a list.
func (r *reader) notAList(name string, n *yaml.Node) {
	negates := func(child *yaml.Node) bool { return spelling.Negations(child.Value) > 0 }
	if slices.ContainsFunc(n.Content, negates) {
		r.fail(n, "%s must be a list; %s", name, r.noNegations())
		return
	}
	r.fail(n, "%s must be a list, such as [%s]", name, cmp.Or(listExamples[name], "read, write"))
}

// quote returns a word of the input for a message.
func quote(word string) string { return fmt.Sprintf("%.100q", safetext.Redact(word)) }
