package backup

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/ops/backup"
)

func backupDecryptCommand(p *cli.Program) *cobra.Command {
	var flag passphraseFlag
	cmd := &cobra.Command{
		Use:   "decrypt FILE|- PATH|-",
		Short: "Write the plain text of an encrypted backup, without a node",
		Long: `Write the plain text of an encrypted backup to PATH, with mode 0600, or to stdout. Use it
to return to release 0.9.0, or to restore without the passphrase, which keeps the present CA.

The plain text contains hashes of passwords and tokens, so delete it after use. The CA's key
stays encrypted in it, with the same passphrase.`,
		Args: cobra.ExactArgs(2),
	}
	cmd.Flags().StringVar(&flag.passphraseFile, "passphrase-file", "", PassphraseUsage)
	force := cmd.Flags().Bool("force", false, "replace PATH if it exists")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		from, to := args[0], args[1]
		if err := flag.checkOutput(to); err != nil {
			return err
		}
		in, err := openChecked(p, from, &flag)
		if err != nil {
			return err
		}
		defer in.Close()
		if !in.encrypted {
			return fmt.Errorf("%s is not encrypted, so use it as it is; nothing was written", from)
		}
		if to == "-" {
			_, _, err := backup.Verify(io.TeeReader(in, p.Stdout))
			return err
		}
		ctx, stop := cli.UntilSignal(cmd.Context()) // an interrupted command must remove its temporary file
		defer stop()
		_, _, err = backup.WriteFile(to, *force, "", func(w io.Writer) error { return copyUntil(ctx, w, in) })
		return explainWrite(p, err)
	}
	return cmd
}

// copyUntil returns when ctx is done, even if a read of stdin still blocks.
func copyUntil(ctx context.Context, to io.Writer, from io.Reader) error {
	copied := make(chan error, 1)
	go func() {
		_, err := io.Copy(to, from)
		copied <- err
	}()
	select {
	case err := <-copied:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
