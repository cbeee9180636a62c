package console

import (
	"cmp"
	"errors"
	"net/url"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/internal/text/lazyregexp"
)

// wordings maps error messages of the store to the form fields that they are about. The messages are written for
// the API. Most name their field in brackets, as resource.Settings requires, and need no row here.
//
// The first matching row applies. Give each wording a separate row, without alternatives in its pattern, so that
// TestEveryFormShowsAMistakeAtItsField can check that a refused form reaches every row.
var wordings = []struct {
	pattern *lazyregexp.Regexp
	fields  string // separated by spaces, the likeliest first; $1 stands for the pattern's group
}{
	// Service accounts and delegation
	{lazyregexp.New(`^service account namespace `), "account"},
	{lazyregexp.New(`^service account service name `), "account"},
	{lazyregexp.New(`^the \[\w+\] namespace is reserved`), "account"},
	{lazyregexp.New(`^a service account description`), "description"},
	{lazyregexp.New(`^a service account may not have more than \d+ roles`), "roles more_roles"},
	{lazyregexp.New(`^the service account \[.*\] is not delegated to it`), "account service"},
	{lazyregexp.New(`^it may not grant the role`), "roles more_roles"},
	{lazyregexp.New(`^none of its delegations`), "roles more_roles"},

	// Tokens
	{lazyregexp.New(`^invalid service token name`), "token"},
	{lazyregexp.New(`^service account token \[.*\] already exists`), "token"},
	{lazyregexp.New(`^service account token \[.*\] has expired`), "days"},
	{lazyregexp.New(`^a renewable token must expire`), "days"},
	{lazyregexp.New(`^the expiration must`), "days"},
	{lazyregexp.New(`^the cluster setting service_token\.max_lifetime`), "days"},
	{lazyregexp.New(`^the previous secret of a token`), "hours"},
	{lazyregexp.New(`^a credential may not name more than \d+ roles`), "roles"},

	// Issuers and trusts
	{lazyregexp.New(`^issuer \[.*\] does not exist`), "issuer"},
	{lazyregexp.New(`^the name of a claim must`), "claims"},
	{lazyregexp.New(`^the value of claim `), "claims"},
	{lazyregexp.New(`^\[.*\] are the same claim`), "claims"},
	{lazyregexp.New(`^the claim \[.*\] is not a valid JSON pointer`), "claims"},
	{lazyregexp.New(`^a trust of issuer`), "claims"},
	{lazyregexp.New(`^this trust would admit`), "claims"},

	// Services. A rule's name is in brackets too, and must not be mistaken for a field.
	{lazyregexp.New(`^the rule \[.*\] needs a different name`), "name"},
	{lazyregexp.New(`^the rule \[[\w-]+\] must name \[accounts\]`), "accounts"},
	{lazyregexp.New(`^the rule \[[\w-]+\] has \[people\]`), "people"},
	{lazyregexp.New(`^the rule \[[\w-]+\]: \[accounts\]`), "accounts"},
	{lazyregexp.New(`^the rule \[[\w-]+\]: \[roles\]`), "roles"},
	{lazyregexp.New(`^the rule \[[\w-]+\]: \[people\]`), "people"},
	{lazyregexp.New(`^the rule \[[\w-]+\]: \[methods\]`), "other_methods methods"},
	{lazyregexp.New(`^the rule \[[\w-]+\]: \[paths\]`), "paths"},

	// Users
	{lazyregexp.New(`^User names`), "user"},
	{lazyregexp.New(`^names of the form`), "user"},
	{lazyregexp.New(`^passwords must be at least`), "password"},
	{lazyregexp.New(`^passwords hashed with`), "password"},
	{lazyregexp.New(`^password must be specified`), "password"},
	{lazyregexp.New(`^password is missing`), "password"},
	{lazyregexp.New(`^a user may have at most \[\d+\] roles`), "roles more_roles"},

	// Roles
	{lazyregexp.New(`^Role names`), "role roles"},
	{lazyregexp.New(`^Role description`), "description"},
	{lazyregexp.New(`^Application name`), "application"},
	{lazyregexp.New(`^An application name`), "application"},
	{lazyregexp.New(`^Application privilege`), "privileges"},
	{lazyregexp.New(`^invalid regular expression`), "resources manage grant"},
	{lazyregexp.New(`^unknown cluster privilege`), "cluster"},
	{lazyregexp.New(`^\[global\.service_account\.manage\]`), "manage grant"},

	// Role mappings
	{lazyregexp.New(`^invalid \[rules\]: a value of \[username\]`), "rules usernames"},
	{lazyregexp.New(`^invalid \[rules\]: a value of \[metadata`), "rules claims"},

	// The name of a token or of any kind of record
	{lazyregexp.New(`^the name of \w+ ([a-z ]+?) must`), "$1"},
	{lazyregexp.New(`^the ([a-z ]+?) must be named like`), "$1"},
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

var quotation = lazyregexp.New(`\[([^\]]+)\]|found '(.+)'`)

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
