package console

import (
	"cmp"
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"jeton/security"
)

// The errors of package security are written for the API, and have no field of a form. Most of them name their field
// in brackets, as resource.Settings requires.

// wordings has the messages that do not. $1 in a field stands for the pattern's group. The first match counts.
var wordings = []struct {
	pattern *regexp.Regexp
	fields  string
}{
	{regexp.MustCompile(`^the (name|value) of (a )?claim |are the same claim|^a trust of issuer|^this trust would admit`), "claims"},
	{regexp.MustCompile(`^the name of (?:the|an?) ([a-z ]+?) must`), "$1"},
	{regexp.MustCompile(`^the ([a-z ]+?) must be named like`), "$1"},
	{regexp.MustCompile(`^service account (namespace|service)|^the \[\w+\] namespace is reserved`), "account"},
	{regexp.MustCompile(`^(a service account|Role) description`), "description"},
	{regexp.MustCompile(`^issuer \[.*\] does not exist`), "issuer"},
	{regexp.MustCompile(`^the rule \[.*\] needs a different name`), "name"},
	{regexp.MustCompile(`^the rule \[[\w-]*\]: \[methods\]`), "other_methods methods"},
	{regexp.MustCompile(`^the rule \[[\w-]*\]:? [a-z ]*\[(\w+)\]`), "$1"},
	{regexp.MustCompile(`^invalid \[rules\]: a value of \[username\]`), "rules usernames"},
	{regexp.MustCompile(`^invalid \[rules\]: a value of \[metadata`), "rules claims"},
	{regexp.MustCompile(`is not delegated to it$`), "account service"},
	{regexp.MustCompile(`^it may not grant the role|^none of its delegations`), "roles more_roles"},

	{regexp.MustCompile(`^invalid service token name|^service account token .* already exists`), "token"},
	{regexp.MustCompile(`^a renewable token must expire|^the expiration must|^the cluster setting service_token|needs an expiration`), "days"},
	{regexp.MustCompile(`^the previous secret of a token`), "hours"},

	{regexp.MustCompile(`^User names|^names of the form`), "user"},
	{regexp.MustCompile(`^passwords? `), "password"},
	{regexp.MustCompile(`^Role names|(more than|at most) \[?\d+\]? roles`), "role roles more_roles"},
	{regexp.MustCompile(`^(An a|A)pplication name`), "application"},
	{regexp.MustCompile(`^Application privilege`), "privileges"},
	{regexp.MustCompile(`^invalid regular expression`), "resources manage grant"},
	{regexp.MustCompile(`^unknown cluster privilege`), "cluster"},
	{regexp.MustCompile(`^\[global\.service_account\.manage\]`), "manage grant"},
}

// mistakesIn returns the reasons why package security has refused a form. text is the console's explanation of err.
func mistakesIn(err error, text string) (mistakes []mistake) {
	if invalid, ok := errors.AsType[*security.ValidationError](err); ok {
		for _, message := range invalid.Reasons {
			mistakes = append(mistakes, mistake{sentence(errors.New(message)), fieldsIn(message), anyRow})
		}
		return mistakes
	}
	if denied, ok := errors.AsType[*security.PermissionError](err); ok {
		return []mistake{{text, fieldsIn(denied.Outside), anyRow}}
	}
	if known := badRequest(err); known != nil {
		return []mistake{{text, fieldsIn(known.Error()), anyRow}}
	}
	return nil
}

// fieldsIn returns the fields that a message may be about.
func fieldsIn(message string) (fields []string) {
	for _, w := range wordings {
		if match := w.pattern.FindStringSubmatch(message); match != nil {
			noun := strings.ReplaceAll(match[len(match)-1], " ", "_")
			return strings.Fields(strings.ReplaceAll(w.fields, "$1", noun))
		}
	}
	for _, key := range quotedIn(message) {
		fields = append(fields, cmp.Or(formNames[key], key))
	}
	return fields
}

var quotation = regexp.MustCompile(`\[([^\]]+)\]|found '(.+)'`)

// quotedIn returns the keys and the values that a message quotes.
func quotedIn(message string) (quoted []string) {
	for _, match := range quotation.FindAllStringSubmatch(message, -1) {
		quoted = append(quoted, match[1]+match[2])
	}
	return quoted
}

// likeliestControl returns the field and the row that have a value which the message quotes, or else the first that
// are filled in.
func likeliestControl(message string, fields []string, entered url.Values) (field string, row int) {
	quoted := quotedIn(message)
	for _, fits := range []func(value string) bool{
		func(value string) bool { return slices.Contains(quoted, strings.TrimSpace(value)) },
		func(value string) bool {
			return slices.ContainsFunc(quoted, func(part string) bool { return strings.Contains(value, part) })
		},
		func(value string) bool { return value != "" },
	} {
		for _, field := range fields {
			if row := slices.IndexFunc(entered[field], fits); row >= 0 {
				return field, row
			}
		}
	}
	return fields[0], 0
}
