// Package integrity has what the parts of a node share about damaged data: the error that reports it, and the
// checksums of values and of small JSON files. docs/internals/integrity.md explains the design.
package integrity

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"syscall"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// Runbook is the section of the manual that says what to do about damage.
const Runbook = "docs/operate/damage.md"

// Damage says that stored data is not what the node has written.
type Damage struct {
	File    string `json:"file"`
	Problem string `json:"problem"`
}

// Damaged returns the Damage of a file.
func Damaged(file string, problem error) *Damage {
	return &Damage{File: file, Problem: problem.Error()}
}

func (d *Damage) Error() string {
	if d.Is(ErrRollback) { // the file is intact
		return d.Problem
	}
	return d.File + " is damaged: " + d.Problem
}

// ErrChecksum is the problem of data that does not match its checksum.
var ErrChecksum = errors.New("the checksum is wrong")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum returns the CRC-32C of the concatenated parts.
func Checksum(parts ...[]byte) (sum uint32) {
	for _, part := range parts {
		sum = crc32.Update(sum, castagnoli, part)
	}
	return sum
}

// A sealed JSON object ends with the checksum of the text before it. Earlier releases ignore that key.
const (
	sealStart  = `,"checksum":"`
	sealLength = len(sealStart + `01234567"}`)
)

func sealOf(text []byte) []byte { return fmt.Appendf(nil, `%s%08x"}`, sealStart, Checksum(text)) }

// Seal returns a JSON object, which must not be empty, with a checksum and a line feed.
func Seal(object []byte) []byte {
	text := bytes.TrimSuffix(bytes.TrimSpace(object), []byte("}"))
	return bytes.Join([][]byte{text, sealOf(text), []byte("\n")}, nil)
}

// Unseal decodes a JSON object, and reports whether it has a checksum. Files of earlier releases have none.
// A file also counts as having none if the checksum's key is damaged, but its content is then intact.
func Unseal[T any](data []byte, into *T) (sealed bool, err error) {
	data = bytes.TrimSpace(data)
	end := max(0, len(data)-sealLength)
	if sealed = bytes.HasPrefix(data[end:], []byte(sealStart)); sealed && !bytes.Equal(data[end:], sealOf(data[:end])) {
		return true, ErrChecksum
	}
	if json.Unmarshal(data, into) != nil { // its error could quote a secret
		return sealed, errors.New("it is not the expected JSON")
	}
	return sealed, nil
}

// WriteJSON durably replaces a file by a JSON object with a checksum.
func WriteJSON[T any](path string, object T) error {
	data, err := json.Marshal(object)
	if err != nil {
		return err
	}
	return localfile.Write(path, Seal(data))
}

// ErrUnreadable is the problem of data that the disk cannot return.
var ErrUnreadable = errors.New("it cannot be read")

// ErrNotInstalled ends a run that may have stored a leader's snapshot, but has failed to install it. That is no
// damage: the next start installs the snapshot.
var ErrNotInstalled = errors.New("the leader's snapshot has arrived, but could not be installed")

// IsUnreadable reports whether a read has failed because the data is lost. Other errors, such as a missing
// permission, say nothing about the data.
func IsUnreadable(err error) bool {
	return errors.Is(err, syscall.EIO) || errors.Is(err, syscall.EBADMSG) || errors.Is(err, machine.EUCLEAN)
}

// ReadFile is os.ReadFile, but returns a *Damage for a file that is unreadable.
func ReadFile(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if IsUnreadable(err) {
		return nil, Damaged(path, ErrUnreadable)
	}
	return data, err
}

// ReadJSON reads what WriteJSON wrote. It returns a *Damage, or the error of os.ReadFile.
func ReadJSON[T any](path string) (object T, err error) {
	data, err := ReadFile(path)
	if err != nil {
		return object, err
	}
	if _, err := Unseal(data, &object); err != nil {
		return *new(T), Damaged(path, err)
	}
	return object, nil
}

// IsDamage reports whether an error is a *Damage.
func IsDamage(err error) bool {
	_, is := errors.AsType[*Damage](err)
	return is
}
