package backup

import (
	"bufio"
	"bytes"
	"fmt"
	"unicode/utf8"

	"jeton/admin/backup"
	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
)

// restorePassphrase reads the passphrase of a backup.
//
// A key may have been sealed with bytes that differ from the text of the passphrase file: a
// scheduled backup keeps bytes that JSON would replace, and the first two releases did not
// convert UTF-16. For such a file, it returns whichever form opens the key.
func restorePassphrase(p *cli.Program, path string, of *bufio.Reader) (jetonclient.Secret, error) {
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

// opens reports whether the passphrase decrypts the CA's key. It consumes nothing of the backup.
func opens(passphrase string, of *bufio.Reader) bool {
	head, _ := of.Peek(of.Size()) // a short backup is there in full
	r, err := backup.NewReader(bytes.NewReader(head))
	if err != nil || r.CA().Key == nil {
		return false
	}
	_, err = r.CA().Key.Open(passphrase, r.CA().Certificate)
	return err == nil
}
