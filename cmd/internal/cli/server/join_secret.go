package server

import (
	"crypto/rand"
	"fmt"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/model/token"
	"jeton/node/settings"
)

func JoinSecretCommand(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "join-secret FILE",
		Short: "Create a file with the secret that lets nodes join",
		Long: `Write a random secret to FILE, unless the file already contains one. So the command
can run before every start. It never prints the secret.

Give the same file to all nodes, as cluster.join_secret_file. Anyone who has it can
make a machine a member of the cluster. After a theft, write a new secret with --replace.`,
		Args: cobra.ExactArgs(1),
	}
	replace := cmd.Flags().Bool("replace", false, "replace the file's secret; then copy the file to every node, and restart the nodes one by one")
	cmd.RunE = func(_ *cobra.Command, args []string) error { return createJoinSecret(p, args[0], *replace) }
	return cmd
}

// createJoinSecret creates the file under a lock, so that two calls at once do not replace
// each other's secret.
func createJoinSecret(p *cli.Program, path string, replace bool) error {
	if err := cli.CheckParentDir(path); err != nil {
		return err
	}
	if err := localfile.ActAsOwner(filepath.Dir(path)); err != nil {
		return err
	}
	unlock, warnings, err := localfile.LockForEdit(path)
	p.Warn(warnings)
	if err != nil {
		return err
	}
	defer unlock()
	data, err := localfile.ReadOrAbsent(path)
	if err != nil {
		return err
	}
	if len(data) > 0 && !replace { // an empty file may have been created to be mounted
		if err := checkJoinSecret(path, data); err != nil {
			return err
		}
		p.Notef("%s already has a join secret, which was kept; to replace it, add --replace", path)
		return nil
	}
	warnings, err = localfile.WriteShared(path, []byte(newJoinSecret().Reveal()+"\n"))
	p.Warn(warnings)
	return p.WarnIfNotDurable(err)
}

// checkJoinSecret checks an existing file. It does not replace a bad secret, which other
// nodes may have too.
func checkJoinSecret(path string, data []byte) error {
	secret, err := localfile.Secret(data)
	if err != nil {
		return fmt.Errorf("%s already exists, but %w", path, err)
	}
	if !utf8.ValidString(secret) {
		return fmt.Errorf("%s already exists, but %s: save it as UTF-8", path, localfile.Doubt(secret))
	}
	if n := utf8.RuneCountInString(strings.TrimSpace(secret)); n < settings.MinJoinSecret {
		return fmt.Errorf("%s already exists with %d characters, but a join secret needs at least %d: add --replace if no cluster uses it", path, n, settings.MinJoinSecret)
	}
	if n := len(strings.TrimSpace(secret)); n > settings.MaxJoinSecret {
		return fmt.Errorf("%s already exists with %d bytes, but a join secret may have at most %d: check the path, or add --replace", path, n, settings.MaxJoinSecret)
	}
	return nil
}

// newJoinSecret has more than 256 random bits, because an attacker who records a join can
// try secrets offline.
func newJoinSecret() token.Secret { return token.SecretFrom(rand.Text() + rand.Text()) }
