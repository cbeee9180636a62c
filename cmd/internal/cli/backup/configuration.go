package backup

import (
	"errors"
	"fmt"
	"io"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/fsm"
	"jeton/ops/backup"
	"jeton/store/records"
)

// Configuration returns the records that the backup's cluster would have given an administrator for an export.
func Configuration(p *cli.Program, path, passphraseFile string) (config jetonclient.Configuration, err error) {
	f, err := openInput(p, path, &passphraseFlag{passphraseFile: passphraseFile})
	if err != nil {
		return config, err
	}
	defer f.Close()
	state, err := configuredState(f)
	if err != nil {
		return config, fmt.Errorf("%s: %w", path, err)
	}
	err = records.ConfiguredIn(state, func(kind, name string, body []byte) {
		config.Records = append(config.Records, jetonclient.Record{Kind: kind, Name: name, Body: body})
	})
	return config, err
}

// configuredState checks the whole backup, and keeps only the kinds of records that have no secrets.
func configuredState(from io.Reader) (*fsm.State, error) {
	in, err := backup.NewReader(from)
	if err != nil {
		return nil, err
	}
	var records []fsm.Restorable
	for {
		switch r, err := in.Next(); {
		case errors.Is(err, io.EOF):
			return fsm.StateOf(records)
		case err != nil:
			return nil, err
		case r.Role != nil, r.ServiceAccount != nil, r.Issuer != nil, r.Trust != nil, r.Record != nil:
			records = append(records, r)
		}
	}
}
