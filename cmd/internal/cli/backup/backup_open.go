package backup

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"jeton/cmd/internal/cli"
	"jeton/ops/backup"
)

// input is the plain text of an open backup.
type input struct {
	*bufio.Reader
	file      io.ReadCloser
	encrypted bool
	size      int64 // of the plain text; 0 unless openChecked has read it
}

func (in input) Close() error { return in.file.Close() }

// openInput opens a backup, and decrypts it if it is encrypted.
func openInput(p *cli.Program, path string, flag *passphraseFlag) (input, error) {
	if path == "-" && flag.passphraseFile == "-" {
		return input{}, cli.UsageErrorf("the backup and its passphrase cannot both come from stdin: give one of them in a file")
	}
	f, err := openBackup(p, path)
	if err != nil {
		return input{}, err
	}
	in, err := plainText(p, f, flag)
	if err != nil {
		return input{}, errors.Join(fmt.Errorf("%s: %w", path, err), f.Close())
	}
	return in, nil
}

// plainText waits for the start of the backup, so that a slow pipe takes none of the time that a node allows.
func plainText(p *cli.Program, f io.ReadCloser, flag *passphraseFlag) (input, error) {
	const headSize = 128 << 10 // the lines before the records fit
	raw := bufio.NewReaderSize(f, headSize)
	if _, err := raw.Peek(1); errors.Is(err, io.EOF) {
		return input{}, errors.New("the backup is empty")
	} else if err != nil {
		return input{}, err
	}
	if !backup.IsEncrypted(raw) {
		return input{Reader: raw, file: f}, nil
	}
	if flag.passphraseFile == "" {
		return input{}, errors.New("the backup is encrypted: give its passphrase with --passphrase-file")
	}
	passphrase, err := flag.read(p)
	if err != nil {
		return input{}, err
	}
	plain, err := backup.Decrypt(raw, passphrase)
	if err != nil {
		return input{}, err
	}
	text := bufio.NewReaderSize(plain, headSize)
	if _, err := text.Peek(headSize); err != nil && !errors.Is(err, io.EOF) {
		return input{}, err
	}
	return input{Reader: text, file: f, encrypted: true}, nil
}

// openChecked is openInput for a command that must not begin with a damaged backup. It cannot check a pipe.
func openChecked(p *cli.Program, path string, flag *passphraseFlag) (input, error) {
	in, err := openInput(p, path, flag)
	if err != nil {
		return input{}, err
	}
	if _, regular := regularFile(in.file); !regular {
		return in, nil
	}
	defer in.Close()
	_, size, err := backup.Verify(in) // it leaves the records to the node, whose release may be newer
	if err != nil {
		return input{}, fmt.Errorf("%s: %w", path, err)
	}
	checked, err := openInput(p, path, flag)
	checked.size = size
	return checked, err
}

// restoreBody opens the backup, and puts its size and the passphrase of its CA's key into r. A regular file can be opened again.
func restoreBody(p *cli.Program, path string, r *restoreFlags) (io.ReadCloser, error) {
	in, err := openChecked(p, path, &r.passphraseFlag)
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	if in.encrypted {
		r.Passphrase = keyPassphrase(r.passphrase, in.Reader)
	} else if r.passphraseFile != "" && r.Passphrase == "" { // stdin can be read only once
		if r.Passphrase, err = restorePassphrase(p, r.passphraseFile, in.Reader); err != nil {
			return nil, errors.Join(err, in.Close())
		}
	}
	if r.Size = in.size; cli.IsTerminal(p.Stderr) {
		return &progress{ReadCloser: upload{in}, size: in.size, terminal: p.Stderr}, nil
	}
	return upload{in}, nil
}

// upload ends where an encrypted pipe is damaged. The node then refuses the backup as incomplete, whereas
// a failed upload would leave the outcome unknown.
type upload struct{ io.ReadCloser }

func (u upload) Read(b []byte) (int, error) {
	n, err := u.ReadCloser.Read(b)
	if errors.Is(err, backup.ErrDamaged) {
		err = io.EOF
	}
	return n, err
}
