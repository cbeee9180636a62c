package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"jeton/internal/localfile"
	"jeton/security/token"
)

// resetPasswordTool is the name of Elasticsearch's tool. When the program is called by it, the
// program is only this command.
const resetPasswordTool = "elasticsearch-reset-password"

type resetOptions struct {
	local       localFlags
	user        string
	auto        bool
	interactive bool
	batch       bool
	silent      bool
	verbose     bool
	timeout     time.Duration // how long the node may take to reload its files
}

func (p *program) resetPasswordToolCommand() *cobra.Command {
	cmd := p.resetPasswordCommand()
	cmd.Use = resetPasswordTool + " -u USER"
	return cmd
}

func (p *program) resetPasswordCommand() *cobra.Command {
	var o resetOptions
	cmd := &cobra.Command{
		Use:   "reset-password -u USER",
		Short: "Reset the password of a user",
		Long: `Set a new password for a user of the cluster, such as elastic. By default the command
generates and prints it. With --interactive it asks for the password. Without a
terminal, stdin contains the password: one line, or the same line twice.

The command first asks for confirmation and reads the answer, y or N, from the first
line of stdin. Without a y, it changes nothing and exits with 1. Scripts use --batch,
which skips the question.

You need no password, but permission to write to the config directory of the node on
this machine or, if that is read-only, to its data directory: the command adds a
temporary superuser there. The node must be running, and the cluster must have a leader.

Without --config and JETON_PATH_CONF, ES_PATH_CONF names the config directory.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			p.findToolConfig(cmd, o.local.config)
			return p.resetPassword(cmd.Context(), o)
		},
	}
	flags := cmd.Flags()
	flags.StringVarP(&o.user, "username", "u", "", "name of the user")
	flags.BoolVarP(&o.auto, "auto", "a", false, "generate the password (default)")
	flags.BoolVarP(&o.interactive, "interactive", "i", false, "ask for the password")
	flags.BoolVarP(&o.batch, "batch", "b", false, "do not ask for confirmation")
	flags.BoolVarP(&o.silent, "silent", "s", false, "print only the new password")
	flags.BoolVarP(&o.verbose, "verbose", "v", false, "show which node and directory are used")
	flags.BoolP("force", "f", false, "accepted for Elasticsearch's scripts; the command never requires a healthy cluster, only a leader")
	flags.DurationVar(&o.timeout, "timeout", 15*time.Second, "how long the node may take to reload its files")
	o.local.register(flags)
	return cmd
}

func (p *program) resetPassword(ctx context.Context, o resetOptions) error {
	switch {
	case o.user == "":
		return usageErrorf("the user is missing: give --username")
	case o.auto && o.interactive:
		return usageErrorf("use only one of --auto and --interactive")
	}
	if err := checkConfigDir(p.configDir(o.local.config)); err != nil {
		return fmt.Errorf("the config directory cannot be used, name it with --config: %w", err)
	}
	c, err := p.localClient(o.local, clientTimeout)
	if err != nil {
		return err
	}
	if !o.batch {
		if err := p.confirmReset(o.user); err != nil {
			return err
		}
	}
	password, err := p.passwordToSet(o)
	if err != nil {
		return err
	}
	// From here on, a signal must not end the program before the helper user is deleted.
	ctx, stop := untilSignal(ctx)
	defer stop()
	return p.resetAsHelper(ctx, c, o, password)
}

// resetAsHelper changes the password as a temporary superuser, which it always deletes.
func (p *program) resetAsHelper(ctx context.Context, c *client, o resetOptions, password token.Secret) error {
	helper, warnings, err := p.addHelper(o.local.config)
	if !o.silent {
		p.warn(warnings)
	}
	if err != nil {
		return err
	}
	if o.verbose {
		fmt.Fprintf(p.stderr, "The node is %s, and the temporary user is in [%s]\n", c.base, visible(helper.dir))
	}
	err = helper.setPassword(ctx, c, o, password)
	removed := helper.remove()
	if err == nil { // print the password even if the helper is still there
		err = p.printReset(o, password)
	}
	return errors.Join(err, removed)
}

// confirmReset returns nil only if the answer is yes.
func (p *program) confirmReset(user string) error {
	fmt.Fprintf(p.stderr, "The password of [%s] will be replaced, on all nodes. Please confirm that you would like to continue [y/N] ", visible(user))
	answer, err := p.readAnswer()
	if !isTerminalIn(p.stdin) {
		fmt.Fprintln(p.stderr) // no terminal has echoed a line feed
	}
	switch answer = strings.ToLower(strings.TrimSpace(localfile.Text(answer))); {
	case err != nil:
		return fmt.Errorf("cannot read the answer: %w; nothing was changed", err)
	case answer == "y", answer == "yes":
		return nil
	}
	return errors.New("nothing was changed: the answer was not y; in a script, or without a terminal, skip the question with --batch")
}

// readAnswer reads the first line of stdin, and leaves the rest for the password.
func (p *program) readAnswer() (string, error) {
	line, err := readLine(p.stdin, maxAnswerLine)
	if err != nil || !strings.Contains(line, "\x00") {
		return line, err
	}
	// In UTF-16, a line does not end at the byte of its line feed, so decode all of stdin.
	p.stdin = io.MultiReader(strings.NewReader(line), p.stdin)
	text, err := p.readText("-", maxSecretFile)
	line, rest, _ := strings.Cut(text, "\n")
	p.stdin = strings.NewReader(rest)
	return line, err
}

// maxAnswerLine bounds the line with y or N, in bytes.
const maxAnswerLine = 1 << 10

// readLine reads to the end of the line and no further: a password may follow.
func readLine(from io.Reader, limit int) (string, error) {
	var line []byte
	for one := make([]byte, 1); len(line) < limit; {
		n, err := from.Read(one)
		if n == 1 && one[0] == '\n' || errors.Is(err, io.EOF) {
			return string(append(line, one[:n]...)), nil
		}
		if err != nil {
			return "", err
		}
		line = append(line, one[:n]...)
	}
	return "", fmt.Errorf("the line is longer than %d bytes", limit)
}

func (p *program) passwordToSet(o resetOptions) (token.Secret, error) {
	if !o.interactive {
		return token.NewSecret(), nil
	}
	password, err := p.askNewPassword("new password for "+visible(o.user)+": ", "again: ")
	if err != nil {
		return token.Secret{}, fmt.Errorf("cannot read the new password: %w", err)
	}
	warnings, err := checkNewPassword(password)
	if !o.silent {
		p.warn(warnings)
	}
	return token.SecretFrom(password), err
}

func (p *program) printReset(o resetOptions, password token.Secret) error {
	if !o.silent {
		fmt.Fprintf(p.stderr, "Password for the [%s] user successfully reset.\n", visible(o.user))
	}
	if o.interactive {
		return nil
	}
	form := "New value: %s\n"
	if o.silent {
		form = "%s\n"
	}
	_, err := fmt.Fprintf(p.stdout, form, password.Reveal())
	return err
}
