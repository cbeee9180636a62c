package tokens

import (
	"context"
	"fmt"

	"jeton/cmd/internal/cli"
	"jeton/internal/remedy"
)

// ExpiredWarning says that callers rely on an expired token, and how to repair that.
func (t TokenInfo) ExpiredWarning(c *cli.Client) string {
	use := "and is still being sent;"
	if t.Renewable { // its holder may have given up
		use = "while it was in use, because nothing renewed it; revoke it if nothing needs it, or"
	}
	repair := "give its callers a new secret"
	if t.Enrollment != (enrollment{}) {
		repair = "enroll its machine again with a string"
	}
	return fmt.Sprintf("the token %s expired %s %s %s from: %s", t.qualifiedName(), cli.Minute(t.Expires), use, repair, t.rotateCommand(c, false))
}

// rotateCommand returns the command that gives the token a new value that works. That of an enrolled token, or with
// enroll, prints an enrollment string.
func (t TokenInfo) rotateCommand(c *cli.Client, enroll bool) string {
	r := remedy.Rotate(t.ServiceAccount, t.Name)
	if enroll || t.Enrollment != (enrollment{}) {
		r = remedy.Reenroll(t.ServiceAccount, t.Name)
	} else if t.Expired {
		r = remedy.Repair(t.ServiceAccount, t.Name, t.Renewable)
	}
	return c.Command(r.Command, r.Flags, r.Operands...)
}

// findToken returns an index token. If it cannot be read, the result has only its name.
func findToken(ctx context.Context, c *cli.Client, account, name string) TokenInfo {
	found := TokenInfo{ServiceAccount: account, Name: name}
	_, _ = tokensOf(ctx, c, account, func(t TokenInfo) error {
		if t.Name == name && t.Type == "index" {
			found = t
		}
		return nil
	})
	return found
}
