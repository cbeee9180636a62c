package tokens

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/pflag"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/identity"
	"jeton/internal/codes"
	"jeton/protect/fleet"
)

// enrollFlags make create and rotate print an enrollment string instead of a secret.
type enrollFlags struct {
	flags  *pflag.FlagSet
	wanted bool
	within cli.APITime
}

func registerEnroll(flags *pflag.FlagSet) *enrollFlags {
	e := &enrollFlags{flags: flags}
	flags.BoolVar(&e.wanted, "enroll", false, "print a single-use string for 'jeton enroll' instead of a secret; the token is renewable, and lives for 30d by default")
	flags.Var(&e.within, "enroll-within", "`duration` for which the string of --enroll is valid, at most 7d (default 1h)")
	return e
}

// issue calls request with the EnrollWithin of the flags, and completes the enrollment string that it returns.
func (e *enrollFlags) issue(ctx context.Context, c *cli.Client, request func(within time.Duration) (jetonclient.IssuedToken, error)) (token jetonclient.IssuedToken, err error) {
	within := fleet.EnrollmentValidity
	if e.within != "" {
		within = e.within.Duration()
	}
	switch renewable, _ := e.flags.GetBool("renewable"); { // both commands have that flag
	case !e.wanted && e.within != "":
		return token, cli.UsageErrorf("--enroll-within needs --enroll")
	case !e.wanted:
		if token, err = request(0); cli.HasCode(err, codes.ExpiryRequired) {
			err = errors.New("a renewable token must expire: add --expires with the lifetime of each secret, such as --expires 30d")
		}
		return token, err
	case within <= 0: // to the client, 0 would ask for the secret
		return token, errors.New("--enroll-within must be greater than zero: give a time such as 1h")
	case !renewable && e.flags.Changed("renewable"):
		return token, cli.UsageErrorf("an enrolled token is always renewable: leave out --renewable=false")
	}
	route, err := identity.RouteOf(ctx, c)
	if err != nil {
		return token, err
	}
	token, err = request(within)
	token.Value = route.AddTo(token.Value)
	return token, err
}

// enrollFlag is for a command that a message suggests.
func enrollFlag(enroll bool) string {
	if enroll {
		return "--enroll"
	}
	return ""
}

// enrollment is what the API lists about a token that was created or last rotated with --enroll.
type enrollment struct {
	Awaited  bool   `json:"awaited,omitempty"`
	EnrollBy int64  `json:"enroll_by,omitempty"`
	At       int64  `json:"time,omitempty"`
	Address  string `json:"address,omitempty"`
}

// String says how far the enrollment is, and is "" for any other token.
func (e enrollment) String() string {
	switch {
	case e.At != 0:
		return cli.Minute(e.At) + " from " + e.Address
	case !e.Awaited:
		return ""
	case time.Until(time.UnixMilli(e.EnrollBy)) > 0:
		return "not yet; the string works until " + cli.Minute(e.EnrollBy)
	}
	return "not yet, and the string no longer works; rotate the token with --enroll"
}
