package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"net/http"
	"unicode/utf8"
)

const backupPath = "/_jeton/backup"

// SaveBackup writes a backup of the cluster's state to w. With a passphrase, it also has the key
// of the cluster's CA, encrypted. After an error, discard what was written.
func (c *Client) SaveBackup(ctx context.Context, w io.Writer, passphrase Secret) (written int64, err error) {
	method, body := http.MethodGet, any(nil)
	if passphrase != "" {
		method, body = http.MethodPost, map[string]string{"passphrase": passphrase.Reveal()}
	}
	r, err := c.open(ctx, method, backupPath, body, repeatable)
	if err != nil {
		return 0, err
	}
	defer r.close()
	r.left = math.MaxInt
	if written, err = io.Copy(w, r); r.broken != nil {
		err = r.unreadable()
	}
	return written, err
}

// RestoreOptions are the optional settings of a restore.
type RestoreOptions struct {
	ID         string // use the same one to repeat a restore safely; the default is random
	Passphrase Secret // that of the backup, to restore its CA too
	BringBack  bool   // also restore what was revoked, rotated or disabled since the backup
	DryRun     bool   // only say what would happen
	Confirmed  bool   // the restore may delete and overwrite what the cluster has
	Size       int64  // of the backup in bytes, if known exactly; without it, the node copies a large backup to its disk first
}

// RestoreBackup replaces the cluster's records with those of a backup, which it sends as it reads it.
//
// Unless it is Confirmed, a restore that would delete or overwrite anything fails with an [Error] whose Code is
// "unconfirmed". The result is then its plan, like that of a dry run.
func (c *Client) RestoreBackup(ctx context.Context, backup io.Reader, o RestoreOptions) (Restore, error) {
	var line bytes.Buffer // precedes the backup; writing to a Buffer does not fail
	if passphrase := o.Passphrase.Reveal(); !utf8.ValidString(passphrase) {
		_ = json.NewEncoder(&line).Encode(map[string][]byte{"passphrase_base64": []byte(passphrase)})
	} else if passphrase != "" {
		_ = json.NewEncoder(&line).Encode(map[string]string{"passphrase": passphrase})
	}
	lineSize := int64(line.Len())
	query := nonEmpty(map[string]string{"id": o.ID})
	if o.BringBack {
		query.Set("bring_back", "true")
	}
	if o.DryRun {
		query.Set("dry_run", "true")
	}
	report, err := fetch[Restore](ctx, c, http.MethodPost, withQuery(backupPath+"/_restore", query), nil, func(req *http.Request) {
		req.Body, req.GetBody = io.NopCloser(io.MultiReader(&line, backup)), nil
		if o.Size > 0 {
			req.ContentLength = lineSize + o.Size
		}
		req.Header.Set("Content-Type", "application/x-ndjson")
		if o.Confirmed {
			req.Header.Set("X-Jeton-Confirm", "true")
		}
	})
	if refused := (*Error)(nil); errors.As(err, &refused) && refused.Code == "unconfirmed" {
		var body struct{ Error struct{ Plan Restore } }
		_ = json.Unmarshal(refused.Body, &body) // the plan of a body that is cut off stays empty
		report = body.Error.Plan
	}
	return report, err
}
