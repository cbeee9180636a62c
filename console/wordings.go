package console

import (
	"cmp"
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"jeton/auth"
)

// wordings maps error messages of the store to the form fields that they are about. The messages are written for
// the API. Most name their field in brackets, as resource.Settings requires, and need no row here.
//
// The first matching row applies. Give each wording a separate row, without alternatives in its pattern, so that
// TestEveryFormShowsAMistakeAtItsField can check that a refused form reaches every row.
var wordings = []struct {
	pattern *regexp.Regexp
	fields  string // separated by spaces, the likeliest first; $1 stands for the pattern's group
}{
	// Service accounts and delegation
	{regexp.MustCompile(`^service account namespace `), "account"},
	{regexp.MustCompile(`^service account service name `), "account"},
	{regexp.MustCompile(`^the \[\w+\] namespace is reserved`), "account"},
	{regexp.MustCompile(`^a service account description`), "description"},
	{regexp.MustCompile(`^a service account may not have more than \d+ roles`), "roles more_roles"},
	{regexp.MustCompile(`^the service account \[.*\] is not delegated to it`), "account service"},
	{regexp.MustCompile(`^it may not grant the role`), "roles more_roles"},
	{regexp.MustCompile(`^none of its delegations`), "roles more_roles"},

	// Tokens
	{regexp.MustCompile(`^invalid service token name`), "token"},
	{regexp.MustCompile(`^service account token \[.*\] already exists`), "token"},
	{regexp.MustCompile(`^service account token \[.*\] has expired`), "days"},
	{regexp.MustCompile(`^a renewable token must expire`), "days"},
	{regexp.MustCompile(`^the expiration must`), "days"},
	{regexp.MustCompile(`^the cluster setting service_token\.max_lifetime`), "days"},
	{regexp.MustCompile(`^the previous secret of a token`), "hours"},
	{regexp.MustCompile(`^a credential may not name more than \d+ roles`), "roles"},

	// Issuers and trusts
	{regexp.MustCompile(`^issuer \[.*\] does not exist`), "issuer"},
	{regexp.MustCompile(`^the name of a claim must`), "claims"},
	{regexp.MustCompile(`^the value of claim `), "claims"},
	{regexp.MustCompile(`^\[.*\] are the same claim`), "claims"},
	{regexp.MustCompile(`^the claim \[.*\] is not a valid JSON pointer`), "claims"},
	{regexp.MustCompile(`^a trust of issuer`), "claims"},
	{regexp.MustCompile(`^this trust would admit`), "claims"},

	// Services. A rule's name is in brackets too, and must not be mistaken for a field.
	{regexp.MustCompile(`^the rule \[.*\] needs a different name`), "name"},
	{regexp.MustCompile(`^the rule \[[\w-]+\] must name \[accounts\]`), "accounts"},
	{regexp.MustCompile(`^the rule \[[\w-]+\] has \[people\]`), "people"},
	{regexp.MustCompile(`^the rule \[[\w-]+\]: \[accounts\]`), "accounts"},
	{regexp.MustCompile(`^the rule \[[\w-]+\]: \[roles\]`), "roles"},
	{regexp.MustCompile(`^the rule \[[\w-]+\]: \[people\]`), "people"},
	{regexp.MustCompile(`^the rule \[[\w-]+\]: \[methods\]`), "other_methods methods"},
	{regexp.MustCompile(`^the rule \[[\w-]+\]: \[paths\]`), "paths"},

	// Users
	{regexp.MustCompile(`^User names`), "user"},
	{regexp.MustCompile(`^names of the form`), "user"},
	{regexp.MustCompile(`^passwords must be at least`), "password"},
	{regexp.MustCompile(`^passwords hashed with`), "password"},
	{regexp.MustCompile(`^password must be specified`), "password"},
	{regexp.MustCompile(`^password is missing`), "password"},
	{regexp.MustCompile(`^a user may have at most \[\d+\] roles`), "roles more_roles"},

	// Roles
	{regexp.MustCompile(`^Role names`), "role roles"},
	{regexp.MustCompile(`^Role description`), "description"},
	{regexp.MustCompile(`^Application name`), "application"},
	{regexp.MustCompile(`^An application name`), "application"},
	{regexp.MustCompile(`^Application privilege`), "privileges"},
	{regexp.MustCompile(`^invalid regular expression`), "resources manage grant"},
	{regexp.MustCompile(`^unknown cluster privilege`), "cluster"},
	{regexp.MustCompile(`^\[global\.service_account\.manage\]`), "manage grant"},

	// Role mappings
	{regexp.MustCompile(`^invalid \[rules\]: a value of \[username\]`), "rules usernames"},
	{regexp.MustCompile(`^invalid \[rules\]: a value of \[metadata`), "rules claims"},

	// The name of a token or of any kind of record
	{regexp.MustCompile(`^the name of \w+ ([a-z ]+?) must`), "$1"},
	{regexp.MustCompile(`^the ([a-z ]+?) must be named like`), "$1"},
}

// mistakesIn returns the reasons why the store has refused a form. text is the console's explanation of err.
func mistakesIn(err error, text string) (mistakes []mistake) {
	if invalid, ok := errors.AsType[*auth.ValidationError](err); ok {
		for _, message := range invalid.Reasons {
			mistakes = append(mistakes, mistake{sentence(errors.New(message)), fieldsIn(message), anyRow})
		}
		return mistakes
	}
	if denied, ok := errors.AsType[*auth.PermissionError](err); ok {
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
