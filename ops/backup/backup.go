// Package backup reads and writes backups: text files with the part of the replicated
// state that can be restored into any cluster.
//
// The first line names the format and its version. The second has the cluster, the time
// and the number of records of each kind, the third the certificate of the cluster's CA
// (and its key, always encrypted with a passphrase), the fourth the settings. Then each
// line is one record in JSON, and the last line is the SHA-256 of everything before it:
// without it the backup is truncated. Up to 0.9.0, some fields of the records were in separate
// lines, which the second line counts as records; see attribution. So are some settings; see settingLines.
//
// With a passphrase, the command and scheduled backups wrap that text in an age file; see Encrypt.
//
// Members, ids of removed members, join tokens and outcomes of proposals are not in it:
// they belong to one cluster.
//
// Who may save or restore a backup, and how its records are merged, is decided in
// admin and fsm.
package backup

import (
	"bufio"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"log/slog"
	"time"

	"jeton/fsm"
)

const (
	headerName = "jeton-backup"
	header     = headerName + " 1\n"

	// MaxRecord is the size, in bytes, up to which every release can read a record, and up
	// to which records fit into an ordinary log entry together with its other fields.
	MaxRecord = fsm.MaxEntry - 4<<10
	// maxLine limits one record, in bytes. No record of a state is larger.
	maxLine    = fsm.MaxRestorable
	maxLineage = 1024
	// MaxSize limits a backup, in bytes: a restore cannot stage more.
	MaxSize = 512 << 20
)

// Errors of a backup. After one of them, nothing that was read may be used.
var (
	// ErrDamaged: the backup was changed or truncated.
	ErrDamaged = errors.New("the backup is damaged")
	// ErrNoBackup: the file is not a backup.
	ErrNoBackup = errors.New("this is not a backup of jeton: it does not begin with a line [" + headerName + " VERSION]")
	// ErrVersion: a newer release has written it.
	ErrVersion = errors.New("the backup was written by another release of jeton: use that release, or a newer one")
	// ErrTooLarge: the backup has more than MaxSize bytes.
	ErrTooLarge = fmt.Errorf("the backup is larger than %d MiB, the limit for a restore", MaxSize>>20)
)

// CheckSize returns ErrTooLarge if a backup of that many bytes cannot be restored.
func CheckSize(size int64) error {
	if size > MaxSize {
		return ErrTooLarge
	}
	return nil
}

func damaged(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrDamaged, fmt.Sprintf(format, args...))
}

// Meta describes a backup.
type Meta struct {
	fsm.BackupSource
	Counts fsm.Counts `json:"counts"`
	// ImportedKeys is how many of the service tokens have one. It makes older releases refuse the
	// backup: they would restore those tokens, and then accept none of them.
	ImportedKeys int `json:"imported_keys,omitempty"`
}

// MadeAt is when the backup was made, by its maker's clock.
func (m Meta) MadeAt() time.Time { return time.UnixMilli(m.Made).UTC() }

// CA is the cluster's certificate authority in a backup.
type CA struct {
	Certificate string  `json:"certificate"`          // PEM
	Key         *Sealed `json:"sealed_key,omitempty"` // nil: the key is not in the backup
}

// LogValue implements slog.LogValuer.
func (CA) LogValue() slog.Value { return slog.StringValue("certificate authority") }

// line is one line; exactly one field is set.
type line struct {
	Meta     *Meta         `json:"meta,omitempty"`
	CA       *CA           `json:"ca,omitempty"`
	Settings *fsm.Settings `json:"settings,omitempty"`
	fsm.Restorable
	SHA256 string `json:"sha256,omitempty"`
}

// LogValue implements slog.LogValuer.
func (line) LogValue() slog.Value { return slog.StringValue("line of a backup") }

// seal is the last line. It is compared as text.
func seal(digest hash.Hash) string { return fmt.Sprintf("{\"sha256\":\"%x\"}\n", digest.Sum(nil)) }

// Backup is one state, ready to be written. The state never changes, so a slow reader
// blocks nothing.
type Backup struct {
	State   *fsm.State
	Key     *Sealed // of the CA; nil leaves it out
	Made    int64   // Unix milliseconds
	Version string  // of jeton
}

// Meta describes the backup.
func (b Backup) Meta() Meta {
	source := fsm.BackupSource{Index: b.State.Index(), Made: b.Made, Version: b.Version, Lineage: b.State.Lineage()}
	if c := b.State.Cluster(); c != nil {
		source.ClusterUUID, source.ClusterName = c.UUID, c.Name
	}
	return Meta{source, b.State.Counts(), b.State.ImportedKeys()}
}

// WriteTo implements io.WriterTo.
func (b Backup) WriteTo(w io.Writer) (int64, error) {
	out := &writer{buf: bufio.NewWriterSize(w, 64<<10), digest: sha256.New()}
	out.text([]byte(header))
	meta, settings := b.Meta(), b.State.Settings()
	otherSettings := settingLines(b.State)
	meta.Counts.Records += len(otherSettings)
	out.line(line{Meta: &meta})
	ca := &CA{Key: b.Key}
	if c := b.State.CA(); c != nil {
		ca.Certificate = c.Certificate
	}
	out.line(line{CA: ca})
	out.line(line{Settings: &settings})
	for _, setting := range otherSettings {
		out.json(setting)
	}
	for r := range b.State.BorrowedRestorables {
		if out.record(r); out.err != nil {
			break
		}
	}
	return out.finish()
}

// writer writes and computes the digest. After an error it does nothing.
type writer struct {
	buf    *bufio.Writer
	digest hash.Hash
	short  []byte // reused
	n      int64
	err    error
}

func (w *writer) text(b []byte) {
	if w.err != nil {
		return
	}
	w.digest.Write(b)
	n, err := w.buf.Write(b)
	w.n, w.err = w.n+int64(n), err
}

func (w *writer) line(l line) { w.json(l) }

func (w *writer) json(v any) { w.encoded(json.Marshal(v)) }

func (w *writer) record(r fsm.Restorable) { w.encoded(r.AppendJSON(w.short[:0])) }

// encoded writes a line, and keeps its buffer for the next record.
func (w *writer) encoded(data []byte, err error) {
	if err != nil && w.err == nil {
		w.err = fmt.Errorf("backup: %w", err)
	}
	if len(data) > maxLine && w.err == nil {
		w.err = fmt.Errorf("a record of %d bytes could not be restored: the limit is %d; shorten its metadata", len(data), maxLine)
	}
	w.short = append(data, '\n')
	w.text(w.short)
}

func (w *writer) finish() (int64, error) {
	w.text([]byte(seal(w.digest)))
	if w.err == nil {
		w.err = w.buf.Flush()
	}
	return w.n, w.err
}

var _ io.WriterTo = Backup{}
