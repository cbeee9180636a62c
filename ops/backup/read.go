package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"reflect"
	"slices"
	"strings"

	"jeton/fsm"
)

// Reader reads a backup, one record at a time. Records must not be used before Next has
// returned io.EOF, because only then is the checksum verified.
type Reader struct {
	in     *bufio.Reader
	digest hash.Hash
	text   []byte // the current line
	parsed line   // reused, so that a large backup leaves little garbage
	size   int64  // bytes so far
	err    error  // sticky

	meta          Meta
	ca            CA
	settings      fsm.Settings
	tokenSettings fsm.TokenSettings
	otherSettings map[string]string // see settingLines
	seen          fsm.Counts
	kinds         map[string]int // counts the records that are an fsm.Record
	attribution   attribution    // of the records that follow
	supplement    supplement     // of the next record
	left          int            // records that meta still promises
}

// NewReader reads what comes before the records. Errors: ErrNoBackup, ErrEncrypted, ErrVersion,
// ErrDamaged, and those of reading.
func NewReader(from io.Reader) (*Reader, error) {
	r := &Reader{in: bufio.NewReaderSize(from, 64<<10), digest: sha256.New(), kinds: map[string]int{}, otherSettings: map[string]string{}}
	first, err := readHeader(r.in)
	if err != nil {
		return nil, err
	}
	if string(first) != header {
		return nil, ErrVersion
	}
	r.digest.Write(first)
	r.size = int64(len(first))
	return r, r.readHead()
}

func (r *Reader) readHead() error {
	var l line
	for _, want := range []string{"meta", "ca", "settings"} {
		next, err := r.next()
		if err != nil {
			return err
		}
		switch {
		case want == "meta" && next.Meta != nil:
			l.Meta = next.Meta
		case want == "ca" && next.CA != nil:
			l.CA = next.CA
		case want == "settings" && next.Settings != nil:
			l.Settings = next.Settings
		default:
			return damaged("its line %q is missing", want)
		}
	}
	r.meta, r.ca, r.settings, r.left = *l.Meta, *l.CA, *l.Settings, l.Meta.Counts.All()
	if r.meta.ClusterUUID == "" || len(r.meta.Lineage) > maxLineage {
		return damaged("it does not name its cluster")
	}
	for _, uuid := range append(slices.Clone(r.meta.Lineage), r.meta.ClusterUUID) {
		if len(uuid) > fsm.MaxUUID {
			return damaged("it has a cluster_uuid of %d bytes; the limit is %d", len(uuid), fsm.MaxUUID)
		}
	}
	return nil
}

// Meta describes the backup. Until Next has returned io.EOF, Counts.Records may be too high.
func (r *Reader) Meta() Meta { return r.meta }

// CA is the certificate authority of the backup's cluster.
func (r *Reader) CA() CA { return r.ca }

// Settings are those of the backup's cluster.
func (r *Reader) Settings() fsm.Settings { return r.settings }

// TokenSettings are those of the backup's cluster. They are among its records, so they are known
// once those have been read.
func (r *Reader) TokenSettings() fsm.TokenSettings { return r.tokenSettings }

// Services is the number of services among the records that have been read.
func (r *Reader) Services() int { return r.Records(fsm.ServiceKind) }

// Records is the number of those that have been read which are an fsm.Record of the kind.
func (r *Reader) Records(kind string) int { return r.kinds[kind] }

// Next returns the next record, and io.EOF after the last one if the backup is complete.
// Errors: ErrDamaged, ErrVersion, ErrTooLarge, and those of reading.
func (r *Reader) Next() (fsm.Restorable, error) {
	if r.err != nil {
		return fsm.Restorable{}, r.err
	}
	l, err := r.nextAfterAttributions()
	switch {
	case err != nil:
		l = new(line)
	case l.SHA256 != "":
		err = r.end()
	default:
		r.attribution.attach(&l.Restorable)
		err = r.count(&l.Restorable)
	}
	r.err = err
	return l.Restorable, err
}

// nextAfterAttributions is next, but keeps attributions for itself and takes them out of the counts.
func (r *Reader) nextAfterAttributions() (*line, error) {
	r.supplement = supplement{}
	for {
		l, err := r.next()
		switch {
		case err != nil:
			return nil, err
		case !isAttribution(l.Restorable):
			r.supplement.attach(&l.Restorable)
			return l, nil
		case l.Record.Kind == supplementKind:
			r.noteSetting(l.Record.Name)
			err = decodeKnown(l.Record.Fields.JSON, &r.supplement)
		default:
			r.attribution = attribution{}
			err = decodeKnown(l.Record.Fields.JSON, &r.attribution)
		}
		if err != nil {
			return nil, err
		}
		r.meta.Counts.Records--
		if r.left--; r.left < 0 {
			return nil, errCounts
		}
	}
}

// decodeKnown decodes one JSON value, all of whose fields must be known.
func decodeKnown[T line | attribution | supplement](text []byte, into *T) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	switch err := d.Decode(into); {
	case err != nil && strings.Contains(err.Error(), "unknown field"):
		return fmt.Errorf("%w: it has a record that this release does not know: %w", ErrVersion, err)
	case err != nil:
		return damaged("a line is not JSON of a backup")
	case d.More():
		return errNotOneRecord
	}
	return nil
}

var errNotOneRecord = damaged("a line does not have exactly one record")

// next reads a line, which is valid until the next call. At the last one it verifies the checksum.
func (r *Reader) next() (*line, error) {
	raw, err := r.readLine()
	if err != nil {
		return nil, err
	}
	if record, ok := fsm.ScanRestorable(string(raw)); ok {
		r.digest.Write(raw)
		r.parsed = line{Restorable: record}
		return &r.parsed, nil
	}
	var l line
	if err := decodeKnown(raw, &l); err != nil {
		return nil, err
	}
	if !l.one() {
		return nil, errNotOneRecord
	}
	if l.SHA256 != "" {
		if string(raw) != seal(r.digest) {
			return nil, errChecksum
		}
		return &l, nil
	}
	r.digest.Write(raw)
	return &l, nil
}

// one reports whether exactly one field is set.
func (l line) one() bool {
	n := 0
	for _, v := range []any{l, l.Restorable} {
		of := reflect.ValueOf(v)
		for i := range of.NumField() {
			if f := of.Field(i); f.Kind() != reflect.Struct && !f.IsZero() {
				n++
			}
		}
	}
	return n == 1
}

// readLine returns a line that is valid until the next call.
func (r *Reader) readLine() ([]byte, error) {
	r.text = r.text[:0]
	for {
		part, err := r.in.ReadSlice('\n')
		if r.text = append(r.text, part...); len(r.text) > maxLine+1 {
			return nil, damaged("a line is longer than %d bytes", maxLine)
		}
		switch {
		case err == nil:
			r.size += int64(len(r.text))
			return r.text, CheckSize(r.size)
		case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
			return nil, errCutShort
		case !errors.Is(err, bufio.ErrBufferFull):
			return nil, err
		}
	}
}

var errCounts = damaged("the number of records is not the one in its second line")

func (r *Reader) end() error {
	if err := expectEnd(r.in); err != nil {
		return err
	}
	if r.seen != r.meta.Counts {
		return errCounts
	}
	return io.EOF
}

func (r *Reader) count(record *fsm.Restorable) error {
	switch {
	case r.seen.Add(record):
		if r.left--; record.Record != nil {
			r.kinds[record.Record.Kind]++
		}
	case record.TokenSettings != nil:
		r.tokenSettings = *record.TokenSettings
	case record.OAuthSince == 0:
		return damaged("a line of its header is among the records")
	}
	if r.left < 0 {
		return errCounts // at once, because the counts are part of the memory estimate
	}
	return nil
}
