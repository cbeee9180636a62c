package backup

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"unicode/utf8"

	"jeton/admin/backup"
	"jeton/internal/cli"
	"jeton/internal/localfile"
)

// passphraseLine returns the line that precedes the backup in a restore.
//
// A key may have been sealed with bytes that differ from the text of the passphrase file: a
// scheduled backup keeps bytes that JSON would replace, and the first two releases did not
// convert UTF-16. For such a file, the line has whichever form opens the key.
func passphraseLine(p *cli.Program, path string, of *bufio.Reader) ([]byte, error) {
	var raw string
	passphrase, err := p.ReadWith(func(data []byte) (string, error) {
		raw = localfile.Text(string(data))
		return localfile.Secret(data)
	}, path, cli.MaxSecretFile)
	if err != nil {
		return nil, fmt.Errorf("--passphrase-file: %w", err)
	}
	p.Warn(cli.DoubtsAbout("the passphrase of --passphrase-file", passphrase))
	var line struct {
		Text  string `json:"passphrase,omitempty"`
		Bytes []byte `json:"passphrase_base64,omitempty"`
	}
	switch {
	case raw == passphrase && utf8.ValidString(raw), !opens(raw, of):
		line.Text = passphrase
	case utf8.ValidString(raw):
		line.Text = raw
	default:
		line.Bytes = []byte(raw)
	}
	data, err := json.Marshal(line)
	return append(data, '\n'), err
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
