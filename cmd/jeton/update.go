package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"jeton/httpapi/response"
)

// clientCommand is the work of a command that has a client.
type clientCommand = func(ctx context.Context, c *client, args []string) error

// conditionKey is the context key of the query that client.RoundTrip gives to a PUT.
type conditionKey struct{}

const ifAbsent = "if_none_match=*"

// updating guards a command that reads the record that its arguments name, and then puts it. If
// another client changes the record in between, the PUT is refused and the command runs again.
func updating(kind response.RecordKind, run clientCommand) clientCommand {
	const attempts = 5
	return func(ctx context.Context, c *client, args []string) error {
		name, previous := strings.Join(args, "/"), ""
		for range attempts {
			condition, err := c.conditionFor(ctx, kind, name)
			if err != nil {
				return err
			}
			// The configuration leaves out some records that exist, such as a built-in account's trusts.
			if condition == "" || condition == ifAbsent && previous == ifAbsent {
				return run(ctx, c, args)
			}
			switch err := run(context.WithValue(ctx, conditionKey{}, condition), c, args); {
			case refusesConditions(err):
				return run(ctx, c, args)
			case !isStatus(err, http.StatusPreconditionFailed):
				return err
			}
			previous = condition
		}
		return fmt.Errorf("other clients keep changing %s %s, so this command changed nothing; run it again", kind, visible(name))
	}
}

// conditionFor returns the query with which a PUT succeeds only while the record is as it is now.
// It is empty if the node does not say, as those of earlier releases do not.
func (c *client) conditionFor(ctx context.Context, kind response.RecordKind, name string) (string, error) {
	var config response.Config
	err := c.do(ctx, request{method: http.MethodGet, path: configURL + "?name=" + url.QueryEscape(name)}, &config)
	if refused, ok := errors.AsType[*serverError](err); ok && refused.status != http.StatusUnauthorized && refused.status <= http.StatusInternalServerError {
		return "", nil
	}
	for _, record := range config.Records {
		if record.Kind == kind {
			return "if_match=" + url.QueryEscape(record.ETag), err
		}
	}
	return ifAbsent, err
}

// refusesConditions reports whether a conditional PUT may have been refused because the node, or
// another member of its cluster, runs an earlier release. Nothing was changed.
func refusesConditions(err error) bool {
	return isStatus(err, http.StatusConflict) ||
		isStatus(err, http.StatusBadRequest) && strings.Contains(err.Error(), "unrecognized parameter: [if_")
}
