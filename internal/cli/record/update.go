package record

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"jeton/httpapi/response"
	"jeton/internal/cli"
)

const ifAbsent = "if_none_match=*"

// Updating guards a command that reads the record that its arguments name, and then puts it. If
// another client changes the record in between, the PUT is refused and the command runs again.
func Updating(kind response.RecordKind, run cli.ClientCommand) cli.ClientCommand {
	const attempts = 5
	return func(ctx context.Context, c *cli.Client, args []string) error {
		name, previous := strings.Join(args, "/"), ""
		for range attempts {
			condition, err := conditionFor(ctx, c, kind, name)
			if err != nil {
				return err
			}
			// The configuration leaves out some records that exist, such as a built-in account's trusts.
			if condition == "" || condition == ifAbsent && previous == ifAbsent {
				return run(ctx, c, args)
			}
			switch err := run(context.WithValue(ctx, cli.ConditionKey{}, condition), c, args); {
			case refusesConditions(err):
				return run(ctx, c, args)
			case !cli.IsStatus(err, http.StatusPreconditionFailed):
				return err
			}
			previous = condition
		}
		return fmt.Errorf("other clients keep changing %s %s, so this command changed nothing; run it again", kind, cli.Visible(name))
	}
}

// conditionFor returns the query with which a PUT succeeds only while the record is as it is now.
// It is empty if the node does not say, as those of earlier releases do not.
func conditionFor(ctx context.Context, c *cli.Client, kind response.RecordKind, name string) (string, error) {
	var config response.Config
	err := c.Do(ctx, cli.Request{Method: http.MethodGet, Path: cli.ConfigURL + "?name=" + url.QueryEscape(name)}, &config)
	if status := cli.Status(err); status != 0 && status != http.StatusUnauthorized && status <= http.StatusInternalServerError {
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
	return cli.IsStatus(err, http.StatusConflict) ||
		cli.IsStatus(err, http.StatusBadRequest) && strings.Contains(err.Error(), "unrecognized parameter: [if_")
}
