package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"jeton/internal/localfile"
)

// tokenOutput is how and where a command shows a new value of a token.
type tokenOutput struct {
	format *choice
	flags  *pflag.FlagSet
	path   string
	file   *localfile.Reserved // nil: stdout
}

func tokenOutputFlags(flags *pflag.FlagSet) *tokenOutput {
	o := &tokenOutput{format: outputFlag(flags, "value", "json"), flags: flags}
	flags.StringVar(&o.path, "output-file", "", "write to this `file` instead of stdout, in one step and with mode 0600; after a failure the file is unchanged")
	return o
}

// reserving makes sure that the file can be written before run changes anything.
func (o *tokenOutput) reserving(run func(context.Context, *client, []string) error) func(context.Context, *client, []string) error {
	return func(ctx context.Context, c *client, args []string) (err error) {
		switch {
		case o.path == "" && o.flags.Changed("output-file"): // an unset variable must not put the value into a log
			return usageErrorf("--output-file is empty: name a file, or - for stdout")
		case o.path == "" || o.path == "-":
			return run(ctx, c, args)
		}
		if o.file, err = localfile.Reserve(o.path); err != nil {
			return fmt.Errorf("cannot write %s, and nothing was changed: %w", o.path, err)
		}
		defer o.file.Release()
		return run(ctx, c, args)
	}
}

// printToken shows the response of the server, or only the value of the token.
func (p *program) printToken(c *client, o *tokenOutput, verb, account string, answer json.RawMessage) error {
	var response struct {
		Token struct {
			Name, Value string
			Expiration  int64
		}
		PreviousUntil int64 `json:"previous_secret_valid_until"`
	}
	if err := json.Unmarshal(answer, &response); err != nil || response.Token.Value == "" {
		return errors.New("the response of the server has no token")
	}
	name := account + "/" + response.Token.Name
	done := verb + " " + name
	if at := response.Token.Expiration; at != 0 {
		done += ", which expires " + minute(at)
	}
	if at := response.PreviousUntil; at != 0 {
		done += "; the old value works until " + minute(at)
	}
	var text bytes.Buffer
	if o.format.value == "json" {
		_ = writeJSON(&text, answer) // it was parsed above
	} else {
		p.notef("%s", done)
		text.WriteString(visible(response.Token.Value) + "\n")
	}
	var notSaved error
	if o.file != nil {
		savedIn, err := o.file.Commit(text.Bytes())
		switch {
		case err == nil:
			return nil
		case savedIn != "":
			return fmt.Errorf("token %s was %s, but writing %s failed: %w; the value is in %s", name, verb, o.path, err, savedIn)
		}
		notSaved = fmt.Errorf("token %s was %s, but writing %s failed: %w; the value was printed to stdout instead", name, verb, o.path, err)
	}
	if _, err := io.Copy(p.stdout, &text); err != nil {
		return fmt.Errorf("token %s was %s, but its value could not be printed: %w; revoke every earlier value and get a new one with: %s",
			name, verb, err, c.command("jeton token rotate", "--grace 0", account, response.Token.Name))
	}
	return notSaved
}
