package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"jeton/internal/localfile"
)

// maxOldValues is how many old values get a warning of their own.
const maxOldValues = 10

// oldValues collects warnings about old values of rotations that are still in use.
type oldValues struct {
	named []string
	count int
}

func (o *oldValues) add(t tokenInfo) {
	if !t.PreviousInUse {
		return
	}
	if o.count++; o.count <= maxOldValues {
		o.named = append(o.named, fmt.Sprintf("the old value of %s/%s is still in use (last used %s) and expires %s: give its callers the new value",
			t.ServiceAccount, t.Name, usedHour(t.PreviousLastUsed), minute(t.PreviousUntil)))
	}
}

func (o *oldValues) warnings(c *client) []string {
	if o.count <= maxOldValues {
		return o.named
	}
	return append(o.named, fmt.Sprintf("more old values that are still in use: %d; they are marked in: %s", o.count-maxOldValues, c.command("jeton token list", "")))
}

// tokenListing is a list of tokens that ends with warnings about their old values.
type tokenListing struct {
	*listing[tokenInfo]
	old  oldValues
	warn func(*oldValues)
}

func (p *program) newTokenListing(c *client, output *choice, header []string, row func(tokenInfo) []string, head ...[2]string) *tokenListing {
	return &tokenListing{listing: newListing(p.stdout, output, "tokens", header, row, head...), warn: func(old *oldValues) {
		for _, warning := range old.warnings(c) {
			p.notef("warning: %s", visible(warning))
		}
	}}
}

func (l *tokenListing) add(t tokenInfo) error {
	l.old.add(t)
	return l.listing.add(t)
}

func (l *tokenListing) finish(err error) error {
	defer l.warn(&l.old)
	return l.listing.finish(err)
}

// confirmRotation asks before a rotation revokes an old value that is in use. Without a terminal
// it does not ask, because scripts must keep working.
func (p *program) confirmRotation(ctx context.Context, c *client, account, name string) error {
	if !isTerminalIn(p.stdin) || !isTerminal(p.stderr) {
		return nil
	}
	var token tokenInfo
	_, err := c.tokensOf(ctx, account, func(t tokenInfo) error {
		if t.Name == name && t.Type == "index" {
			token = t
		}
		return nil
	})
	if inUse := err == nil && token.PreviousInUse; !inUse {
		return nil // after an error, the rotation reports the cause or what it has revoked
	}
	fmt.Fprintf(p.stderr, "The old value of the last rotation is still in use (last used %s). Rotating again revokes it at once. Continue? [y/N] ", usedHour(token.PreviousLastUsed))
	answer, err := p.readAnswer()
	if answer = strings.ToLower(strings.TrimSpace(localfile.Text(answer))); err != nil || answer != "y" && answer != "yes" {
		return errors.New("nothing was changed: the answer was not y; skip the question with --yes")
	}
	return nil
}
