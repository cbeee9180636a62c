package backup

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"

	"filippo.io/age"
)

const (
	agePrefix = "age-encryption.org/"

	// scryptCost is the base-2 logarithm of scrypt's work factor. It takes 64 MiB, so that a small node can afford it.
	scryptCost = 16
	// maxScryptCost limits reading, because anybody can write such a file. It is the cost of `age -p`, and takes 256 MiB.
	maxScryptCost = 18
)

// Errors of encrypted backups.
var (
	// ErrEncrypted: the backup is an age file, and nothing has decrypted it.
	ErrEncrypted = errors.New("the backup is encrypted: give the jeton command its passphrase with --passphrase-file, or first run 'jeton backup decrypt'")
	// ErrCannotDecrypt: the passphrase is wrong, or the file needs a different kind of key.
	ErrCannotDecrypt = errors.New("cannot decrypt the backup")
)

// IsEncrypted reports whether the input begins like an age file. It consumes nothing.
func IsEncrypted(in *bufio.Reader) bool {
	start, _ := in.Peek(len(agePrefix)) // the next read reports an error
	return string(start) == agePrefix
}

// Encrypt writes what fill writes as an age file. Without a passphrase, it writes the plain text.
func Encrypt(to io.Writer, passphrase string, fill func(io.Writer) error) error {
	if passphrase == "" {
		return fill(to)
	}
	plain, err := age.Encrypt(to, scryptKey(passphrase))
	if err != nil {
		return err
	}
	if err := fill(plain); err != nil {
		return err // without its last chunk, the file is recognized as incomplete
	}
	return plain.Close()
}

// Decrypt reverses Encrypt. Errors, also of the result: ErrCannotDecrypt, ErrDamaged, and those of reading a file.
func Decrypt(from io.Reader, passphrase string) (io.Reader, error) {
	if passphrase == "" {
		return from, nil
	}
	plain, err := age.Decrypt(from, scryptKey(passphrase))
	if err != nil {
		return nil, decryptionError(err)
	}
	return decrypted{plain}, nil
}

// decrypted gives the errors of age the meanings of this package.
type decrypted struct{ plain io.Reader }

func (d decrypted) Read(b []byte) (int, error) {
	n, err := d.plain.Read(b)
	if err != nil && err != io.EOF { //nolint:errorlint // only io.EOF itself is the end
		err = decryptionError(err)
	}
	return n, err
}

func decryptionError(err error) error {
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable || errors.Is(err, ErrCannotDecrypt) {
		return err
	}
	return damaged("it was cut short or changed after it was encrypted")
}

// scryptKey is a passphrase as an age.Recipient and an age.Identity, with limits on the memory of the key derivation.
type scryptKey string

func (k scryptKey) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	recipient, err := age.NewScryptRecipient(string(k))
	if err != nil {
		return nil, err
	}
	recipient.SetWorkFactor(scryptCost)
	defer beginDerivation()()
	return recipient.Wrap(fileKey)
}

func (k scryptKey) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	if len(stanzas) != 1 || stanzas[0].Type != "scrypt" || len(stanzas[0].Args) != 2 {
		return nil, fmt.Errorf("%w: it is not encrypted with a passphrase; use 'age -d' with its key", ErrCannotDecrypt)
	}
	if cost, _ := strconv.Atoi(stanzas[0].Args[1]); cost > maxScryptCost {
		return nil, fmt.Errorf("%w: its scrypt cost is %d, and the limit is %d; if you trust the file, use 'age -d'", ErrCannotDecrypt, cost, maxScryptCost)
	}
	identity, err := age.NewScryptIdentity(string(k))
	if err != nil {
		return nil, err
	}
	defer beginDerivation()()
	fileKey, err := identity.Unwrap(stanzas)
	if errors.Is(err, age.ErrIncorrectIdentity) {
		return nil, fmt.Errorf("%w: the passphrase is wrong; give the one with which the backup was saved", ErrCannotDecrypt)
	}
	return fileKey, err
}
