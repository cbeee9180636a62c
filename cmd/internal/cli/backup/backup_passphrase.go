package backup

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"unicode/utf8"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/ops/backup"
)

// PassphraseUsage describes --passphrase-file.
const PassphraseUsage = "`file` with the passphrase that encrypts the backup, - for stdin"

// passphraseFlag is --passphrase-file.
type passphraseFlag struct {
	passphraseFile string
	passphrase     string // cached, because stdin can be read only once
}

// read returns the passphrase, or "" without the flag.
func (f *passphraseFlag) read(p *cli.Program) (_ string, err error) {
	if f.passphraseFile != "" && f.passphrase == "" {
		f.passphrase, err = p.ReadPassphrase(f.passphraseFile)
	}
	return f.passphrase, err
}

// readNew is read for a passphrase that will encrypt a backup. A terminal is asked twice, because a typing mistake
// would lose the backup.
func (f *passphraseFlag) readNew(p *cli.Program) (string, error) {
	passphrase, err := f.read(p)
	if err != nil || !p.IsTyped(f.passphraseFile) {
		return passphrase, err
	}
	again, err := p.AskSecret("again: ")
	if err == nil && again != passphrase {
		err = errors.New("the two passphrases differ; nothing was saved")
	}
	return passphrase, err
}

// checkStdin refuses a pipe as the source of both the passphrase and the credential. A terminal is asked for each.
func (f *passphraseFlag) checkStdin(p *cli.Program, c *cli.ClientFlags) error {
	if f.passphraseFile == "-" && !p.IsTyped(f.passphraseFile) && (c.PasswordFile == "-" || c.TokenFile == "-") {
		return cli.UsageErrorf("the passphrase and your credential cannot both come from stdin: give one of them in a file")
	}
	return nil
}

// checkOutput refuses a path that cannot be written, or that has the passphrase.
func (f *passphraseFlag) checkOutput(path string) error {
	if cli.SameFile(path, f.passphraseFile) {
		return cli.UsageErrorf("%s is the passphrase file, and nothing was written: name a different file", cli.Visible(path))
	}
	return cli.CheckParentDir(path)
}

// keyPassphrase returns the passphrase of the CA's key in a backup that passphrase has decrypted.
func keyPassphrase(passphrase string, of *bufio.Reader) jetonclient.Secret {
	if ca, err := peekCA(of); err == nil && ca.Key == nil {
		return "" // the user has encrypted the file with age
	}
	if utf8.ValidString(passphrase) || opens(passphrase, of) {
		return jetonclient.Secret(passphrase)
	}
	return jetonclient.Secret([]rune(passphrase)) // replaces what is not UTF-8, as backup save does
}

// restorePassphrase reads the passphrase of the CA's key in an unencrypted backup.
//
// A key may have been sealed with bytes that differ from the text of the passphrase file: a
// scheduled backup keeps bytes that JSON would replace, and the first two releases did not
// convert UTF-16. For such a file, it returns whichever form opens the key.
func restorePassphrase(p *cli.Program, path string, of *bufio.Reader) (jetonclient.Secret, error) {
	if p.IsTyped(path) {
		passphrase, err := p.ReadPassphrase(path)
		return jetonclient.Secret(passphrase), err
	}
	var raw string
	passphrase, err := p.ReadWith(func(data []byte) (string, error) {
		raw = localfile.Text(string(data))
		return localfile.Secret(data)
	}, path, cli.MaxSecretFile)
	if err != nil {
		// Up to 0.9.0, a passphrase could have NUL bytes, in a scheduled backup and in one of backup save.
		for _, sealedWith := range []string{raw, string([]rune(raw))} {
			if raw != "" && opens(sealedWith, of) {
				return jetonclient.Secret(sealedWith), nil
			}
		}
		return "", fmt.Errorf("--passphrase-file: %w", err)
	}
	p.Warn(cli.DoubtsAbout("the passphrase of --passphrase-file", passphrase))
	if raw == passphrase && utf8.ValidString(raw) || !opens(raw, of) {
		return jetonclient.Secret([]rune(passphrase)), nil // replaces what is not UTF-8, as backup save does
	}
	return jetonclient.Secret(raw), nil
}

// checkKeyPassphrase fails unless the file has the passphrase of the CA's key in an unencrypted backup.
func checkKeyPassphrase(p *cli.Program, path string, of *bufio.Reader) error {
	ca, err := peekCA(of)
	if err != nil {
		return err
	}
	if ca.Key == nil {
		return errors.New("the backup is not encrypted and lacks the CA's key, so it needs no passphrase: leave out --passphrase-file")
	}
	passphrase, err := restorePassphrase(p, path, of)
	if err == nil {
		_, err = ca.Key.Open(passphrase.Reveal(), ca.Certificate)
	}
	return err
}

// opens reports whether the passphrase decrypts the CA's key.
func opens(passphrase string, of *bufio.Reader) bool {
	ca, err := peekCA(of)
	if err != nil || ca.Key == nil {
		return false
	}
	_, err = ca.Key.Open(passphrase, ca.Certificate)
	return err == nil
}

// peekCA returns the backup's CA. It consumes nothing of the backup.
func peekCA(of *bufio.Reader) (backup.CA, error) {
	head, _ := of.Peek(of.Size()) // a short backup is there in full
	r, err := backup.NewReader(bytes.NewReader(head))
	if err != nil {
		return backup.CA{}, err
	}
	return r.CA(), nil
}
