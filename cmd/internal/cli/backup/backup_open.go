package backup

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"jeton/admin/backup"
	"jeton/cmd/internal/cli"
)

// restoreBody opens the backup, and reads its passphrase into r if there is one.
func restoreBody(p *cli.Program, path string, r *restoreFlags) (io.ReadCloser, error) {
	f, err := openBackup(p, path)
	if err != nil {
		return nil, err
	}
	text := bufio.NewReaderSize(f, 128<<10) // the lines before the records fit
	if _, regular := regularFile(f); regular {
		err = checkBackup(f.(io.ReadSeeker))
	} else if _, err = text.Peek(1); err != nil {
		// A pipe is not checked here: the node checks all of it before it changes anything.
		// Waiting for the first byte now takes none of the time that the node allows.
		err = fmt.Errorf("the backup is empty: %w", err)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w; nothing was changed", path, err), f.Close())
	}
	if r.passphraseFile != "" && r.Passphrase == "" { // stdin can be read only once
		if r.Passphrase, err = restorePassphrase(p, r.passphraseFile, text); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	return struct {
		io.Reader
		io.Closer
	}{text, f}, nil
}

// checkBackup reads the file to its end, and seeks back to its start. It leaves the records to
// the node, whose release may be newer.
func checkBackup(file io.ReadSeeker) error {
	if _, _, err := backup.Verify(file); err != nil {
		return err
	}
	_, err := file.Seek(0, io.SeekStart)
	return err
}
