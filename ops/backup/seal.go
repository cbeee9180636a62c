package backup

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"runtime/debug"
	"sync"

	"golang.org/x/crypto/argon2"
	"golang.org/x/crypto/chacha20poly1305"
)

// Sealed is a text that is encrypted with a passphrase. It includes the parameters of the
// key derivation, so that later releases can use stronger ones.
type Sealed struct {
	KDF     string `json:"kdf"` // argon2id
	Time    uint32 `json:"time"`
	Memory  uint32 `json:"memory_kib"`
	Threads uint8  `json:"threads"`
	Salt    []byte `json:"salt"`
	Cipher  string `json:"cipher"` // xchacha20poly1305
	Nonce   []byte `json:"nonce"`
	Text    []byte `json:"text"`
}

// Format implements fmt.Formatter for every verb.
func (Sealed) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "sealed key") }

// LogValue implements slog.LogValuer.
func (Sealed) LogValue() slog.Value { return slog.StringValue("sealed key") }

const (
	kdfName    = "argon2id"
	cipherName = "xchacha20poly1305"

	// The cost of each attempt to guess the passphrase: about a tenth of a second and 64
	// MiB. RFC 9106 recommends these parameters if memory is limited.
	sealTime, sealMemory, sealThreads = 3, 64 << 10, 4
	// Limits for reading, because anybody can write such a file.
	maxTime, maxMemory, maxThreads = 16, 256 << 10, 16
	saltSize                       = 16
	maxSealed                      = 64 << 10

	// MinPassphrase is in bytes. Nothing limits the attempts of somebody who has the
	// file.
	MinPassphrase = 12
)

// Sentinels of sealing.
var (
	// ErrPassphrase: the key was encrypted with another passphrase, or the record was
	// changed.
	ErrPassphrase = errors.New("the passphrase is not the one that sealed the CA's key in this backup; nothing was changed")
	// ErrShortPassphrase: too easily guessed.
	ErrShortPassphrase = fmt.Errorf("the passphrase must have %d bytes or more", MinPassphrase)
)

// Seal encrypts the key of the certificate.
func Seal(passphrase, certificate, key string) (*Sealed, error) {
	if len(passphrase) < MinPassphrase {
		return nil, ErrShortPassphrase
	}
	s := &Sealed{KDF: kdfName, Time: sealTime, Memory: sealMemory, Threads: sealThreads, Cipher: cipherName}
	s.Salt, s.Nonce = random(saltSize), random(chacha20poly1305.NonceSizeX)
	aead, err := chacha20poly1305.NewX(s.key(passphrase))
	if err != nil {
		return nil, err
	}
	s.Text = aead.Seal(nil, s.Nonce, []byte(key), s.bound(certificate))
	return s, nil
}

// Open decrypts the key of the certificate. Errors: ErrPassphrase, ErrDamaged,
// ErrVersion.
func (s *Sealed) Open(passphrase, certificate string) (key string, err error) {
	if err := s.check(); err != nil {
		return "", err
	}
	aead, err := chacha20poly1305.NewX(s.key(passphrase))
	if err != nil {
		return "", err
	}
	text, err := aead.Open(nil, s.Nonce, s.Text, s.bound(certificate))
	if err != nil {
		return "", ErrPassphrase
	}
	return string(text), nil
}

// check limits the cost of Open before any of it is spent.
func (s *Sealed) check() error {
	switch {
	case s.KDF != kdfName || s.Cipher != cipherName:
		return fmt.Errorf("%w: its key is sealed by %q and %q", ErrVersion, s.KDF, s.Cipher)
	case s.Time < 1 || s.Time > maxTime || s.Threads < 1 || s.Threads > maxThreads,
		s.Memory < 8*uint32(s.Threads) || s.Memory > maxMemory:
		return damaged("the parameters of its encrypted key are out of range")
	case len(s.Salt) < 8 || len(s.Salt) > 64 || len(s.Nonce) != chacha20poly1305.NonceSizeX || len(s.Text) > maxSealed:
		return damaged("its encrypted key has parts of a wrong size")
	}
	return nil
}

// ExtraMemory returns how many more bytes Open needs for this key than for one that Seal
// has encrypted.
func (s *Sealed) ExtraMemory() int64 { return max(0, int64(min(s.Memory, maxMemory))-sealMemory) << 10 }

// deriving lets one key be derived at a time, so that concurrent saves do not take 64 MiB each.
var deriving sync.Mutex

// beginDerivation waits for other key derivations. Garbage is freed before and after each, because a derivation
// takes its memory faster than the collector reacts, and an encrypted backup needs three in a row.
func beginDerivation() (end func()) {
	deriving.Lock()
	debug.FreeOSMemory()
	return func() {
		debug.FreeOSMemory()
		deriving.Unlock()
	}
}

func (s *Sealed) key(passphrase string) []byte {
	defer beginDerivation()()
	return argon2.IDKey([]byte(passphrase), s.Salt, s.Time, s.Memory, s.Threads, chacha20poly1305.KeySize)
}

// bound returns the additional data that binds the encrypted key to its certificate and
// parameters.
func (s *Sealed) bound(certificate string) []byte {
	head := *s
	head.Text = nil
	data, err := json.Marshal(struct {
		Certificate string `json:"certificate"`
		Seal        Sealed `json:"seal"`
	}{certificate, head})
	if err != nil {
		panic(err) // numbers, texts and bytes
	}
	return data
}

func random(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails
	return b
}
