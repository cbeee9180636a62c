package tokens

import (
	"context"

	"jeton/cmd/internal/cli"
	"jeton/model/remedy"
)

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
	found, _ := readToken(ctx, c, account, name)
	return found
}

// readToken is findToken with the error. A missing token is no error.
func readToken(ctx context.Context, c *cli.Client, account, name string) (TokenInfo, error) {
	found := TokenInfo{ServiceAccount: account, Name: name}
	_, err := tokensOf(ctx, c, account, account+"/"+name, func(t TokenInfo) error {
		if t.Name == name && t.Type == "index" {
			found = t
		}
		return nil
	})
	return found, err
}
