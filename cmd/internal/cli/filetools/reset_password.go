package filetools

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/model/token"
)

// ResetPasswordTool is the name of Elasticsearch's tool. When the program is called by it, the
// program is only this command.
const ResetPasswordTool = "elasticsearch-reset-password"

type resetOptions struct {
	local       cli.LocalFlags
	user        string
	auto        bool
	interactive bool
	batch       bool
	silent      bool
	verbose     bool
	timeout     time.Duration // how long the node may take to reload its files
}

func ResetPasswordToolCommand(p *cli.Program) *cobra.Command {
	cmd := ResetPasswordCommand(p)
	cmd.Use = ResetPasswordTool + " -u NAME"
	return cmd
}

func ResetPasswordCommand(p *cli.Program) *cobra.Command {
	var o resetOptions
	cmd := &cobra.Command{
		Use:   "reset-password -u NAME",
		Short: "Reset the password of a user",
		Long: `Set a new password for a user of the cluster, such as elastic. By default the command
generates and prints it. With --interactive it asks for the password. Without a
terminal, stdin contains the password: one line, or the same line twice. If the user is
elastic and is disabled, the command also enables it.

The command first asks for confirmation and reads the answer, y or N, from the first
line of stdin. Without a y, it changes nothing and exits with 1. Scripts use --batch,
which skips the question.

You need no password, but permission to write to the config directory of the node on
this machine or, if that is read-only, to its data directory: the command adds a
temporary superuser there. The node must be running, and the cluster must have a leader.

Without --config and JETON_PATH_CONF, ES_PATH_CONF names the config directory. The
last place that the command tries is $ES_HOME/config.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			warnings, err := findToolConfig(p, cmd, o.local.Config)
			if err != nil { // no reason to keep a leaked password, because the data directory may still work
				warnings = []string{err.Error()}
			}
			if !o.silent {
				p.Warn(warnings)
			}
			return resetPassword(cmd.Context(), p, o)
		},
	}
	flags := cmd.Flags()
	flags.StringVarP(&o.user, "username", "u", "", "`name` of the user")
	flags.BoolVarP(&o.auto, "auto", "a", false, "generate the password (default)")
	flags.BoolVarP(&o.interactive, "interactive", "i", false, "ask for the password")
	flags.BoolVarP(&o.batch, "batch", "b", false, "do not ask for confirmation")
	flags.BoolVarP(&o.silent, "silent", "s", false, "print only the new password")
	flags.BoolVarP(&o.verbose, "verbose", "v", false, "show which node and directory are used")
	flags.BoolP("force", "f", false, "accepted for Elasticsearch's scripts; the command never requires a healthy cluster, only a leader")
	cli.DurationVar(flags, &o.timeout, "timeout", 15*time.Second, "how long the node may take to reload its files")
	o.local.Register(flags)
	return cmd
}

func resetPassword(ctx context.Context, p *cli.Program, o resetOptions) error {
	switch {
	case o.user == "":
		return cli.UsageErrorf("the user is missing: give --username")
	case o.auto && o.interactive:
		return cli.UsageErrorf("use only one of --auto and --interactive")
	}
	if err := cli.CheckConfigDir(p.ConfigDir(o.local.Config)); err != nil {
		return fmt.Errorf("the config directory cannot be used, name it with --config: %w", err)
	}
	c, err := p.LocalClient(o.local, cli.ClientTimeout)
	if err != nil {
		return err
	}
	if !o.batch {
		if err := confirmReset(p, o.user); err != nil {
			return err
		}
	}
	password, err := passwordToSet(p, o)
	if err != nil {
		return err
	}
	// From here on, a signal must not end the program before the helper user is deleted.
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	return resetAsHelper(ctx, p, c, o, password)
}

// resetAsHelper changes the password as a temporary superuser, which it always deletes.
func resetAsHelper(ctx context.Context, p *cli.Program, c *cli.Client, o resetOptions, password token.Secret) error {
	helper, warnings, err := addHelper(p, o.local.Config)
	if !o.silent {
		p.Warn(warnings)
	}
	if err != nil {
		return err
	}
	if o.verbose {
		fmt.Fprintf(p.Stderr, "The node is %s, and the temporary user is in [%s]\n", c.Base(), cli.Visible(helper.dir))
	}
	err = helper.setPassword(ctx, c, o, password)
	var enabled error
	if err == nil {
		enabled = enableReserved(ctx, c, o.user)
	}
	removed := helper.remove(p)
	if err == nil { // print the password even if the user is still disabled, or the helper is still there
		err = printReset(p, o, password)
	}
	return errors.Join(err, enabled, removed)
}

// enableReserved enables elastic, who may be the last administrator. Any other user was disabled to keep somebody out.
func enableReserved(ctx context.Context, c *cli.Client, name string) error {
	if name != "elastic" {
		return nil
	}
	user, err := c.API.User(ctx, name)
	if err == nil && !user.Enabled {
		err = c.API.EnableUser(ctx, name)
	}
	if err != nil {
		return fmt.Errorf("the password was reset, but [%s] may be disabled; run this command again: %w", name, c.Explained(err))
	}
	return nil
}

// confirmReset returns nil only if the answer is yes.
func confirmReset(p *cli.Program, user string) error {
	question := fmt.Sprintf("The password of [%s] will be replaced, on all nodes. Please confirm that you would like to continue", cli.Visible(user))
	return p.Confirm(question, "in a script, or without a terminal, skip the question with --batch")
}

func passwordToSet(p *cli.Program, o resetOptions) (token.Secret, error) {
	if !o.interactive {
		return token.NewSecret(), nil
	}
	password, err := p.AskNewPassword("new password for "+cli.Visible(o.user)+": ", "again: ")
	if err != nil {
		return token.Secret{}, fmt.Errorf("cannot read the new password: %w", err)
	}
	warnings, err := cli.CheckNewPassword(password)
	if !o.silent {
		p.Warn(warnings)
	}
	return token.SecretFrom(password), err
}

func printReset(p *cli.Program, o resetOptions, password token.Secret) error {
	if !o.silent {
		fmt.Fprintf(p.Stderr, "Password for the [%s] user successfully reset.\n", cli.Visible(o.user))
	}
	if o.interactive {
		return nil
	}
	form := "New value: %s\n"
	if o.silent {
		form = "%s\n"
	}
	_, err := fmt.Fprintf(p.Stdout, form, password.Reveal())
	return err
}
