package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"jeton/internal/codes"
)

// Verify checks that a backup is complete and unchanged, and returns its size and as much of
// its description as this release understands. It relies only on the first line and on the
// checksum, which every version of the format has. So it accepts the backups of newer
// releases, and needs little memory however large the records are.
//
// Errors: ErrNoBackup, ErrEncrypted, ErrDamaged, and those of reading.
func Verify(from io.Reader) (meta Meta, size int64, err error) {
	in := bufio.NewReaderSize(from, 256<<10) // the description fits, with the longest lineage
	first, err := readHeader(in)
	if err != nil {
		return Meta{}, 0, err
	}
	digest := sha256.New()
	digest.Write(first)
	size = int64(len(first))
	problem := errCutShort
	for second, lineStart := true, true; ; second = false {
		part, err := in.ReadSlice('\n')
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return Meta{}, 0, problem
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return Meta{}, 0, err
		}
		size += int64(len(part))
		if second {
			meta = describedBy(part)
		}
		if lineStart && (bytes.HasPrefix(part, []byte(attributionPrefix)) || bytes.HasPrefix(part, []byte(supplementPrefix))) {
			meta.Counts.Records--
		}
		problem = errCutShort
		if lineStart && bytes.HasPrefix(part, []byte(`{"sha256":`)) {
			if string(part) == seal(digest) {
				return meta, size, expectEnd(in)
			}
			problem = errChecksum
		}
		digest.Write(part)
		lineStart = err == nil
	}
}

var (
	errCutShort = damaged("it was cut short")
	errChecksum = damaged("its checksum is wrong")
)

// describedBy returns the fields of a backup's second line that this release can read.
func describedBy(text []byte) Meta {
	var l struct {
		Meta Meta `json:"meta"`
	}
	_ = json.Unmarshal(text, &l) // it skips a field of another type, and reads the rest
	return l.Meta
}

// readHeader returns the first line of a backup of any version. If a program has converted
// the file, the error says how.
func readHeader(in *bufio.Reader) ([]byte, error) {
	raw, err := in.ReadSlice('\n')
	first := strings.TrimPrefix(string(raw), "\uFEFF")
	switch {
	case err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, bufio.ErrBufferFull):
		return nil, err
	case strings.HasPrefix(first, agePrefix):
		return nil, ErrEncrypted
	case strings.HasPrefix(first, "\x1f\x8b"):
		return nil, fmt.Errorf("%w; it is compressed with gzip: decompress it first", ErrNoBackup)
	case strings.HasPrefix(first, "\xff\xfe"), strings.HasPrefix(first, "\xfe\xff"):
		return nil, fmt.Errorf("%w; it is UTF-16 text: convert it to UTF-8 with LF line ends", ErrNoBackup)
	case !strings.HasPrefix(first, headerName+" "):
		return nil, codes.NotBackup.Wrap(ErrNoBackup)
	case strings.HasSuffix(first, "\r\n"):
		return nil, damaged("its line ends were changed to CRLF: convert them back to LF")
	case err != nil:
		return nil, errCutShort
	}
	return []byte(first), nil
}

// expectEnd fails if anything follows the checksum.
func expectEnd(in *bufio.Reader) error {
	switch _, err := in.ReadByte(); {
	case err == nil:
		return damaged("there is data after its end")
	case !errors.Is(err, io.EOF):
		return err
	}
	return nil
}
