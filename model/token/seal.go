package token

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
)

// sealContext is the HKDF context, together with the id of the refresh token.
const sealContext = "jeton successor of refresh token "

const sealKeySize = 32 // AES-256

// ErrSealed: the pair cannot be decrypted with this refresh token.
var ErrSealed = errors.New("the replacement pair cannot be decrypted with the refresh token")

// Seal encrypts the replacement pair so that only the old refresh token can decrypt it:
// base64 of AES-256-GCM with a random nonce, under a key that HKDF-SHA-256 derives from
// the old token's text, for its id. It fails if old is not an OAuth token.
func Seal(old Secret, successor Pair) (string, error) {
	box, err := sealBox(old)
	if err != nil {
		return "", err
	}
	plain := successor.Access.Reveal() + " " + successor.Refresh.Reveal()
	// Several nodes may encrypt different pairs with the same key at the same time, so
	// nonces are random.
	return base64.StdEncoding.EncodeToString(box.Seal(nil, nil, []byte(plain), nil)), nil
}

// Open decrypts the pair of Seal. Its errors wrap ErrSealed.
func Open(old Secret, sealed string) (Pair, error) {
	box, err := sealBox(old)
	if err != nil {
		return Pair{}, err
	}
	raw, err := decodeBase64(base64.StdEncoding, sealed)
	if err != nil {
		return Pair{}, fmt.Errorf("%w: %w", ErrSealed, err)
	}
	plain, err := box.Open(nil, nil, raw, nil)
	if err != nil {
		return Pair{}, ErrSealed
	}
	access, refresh, _ := strings.Cut(string(plain), " ")
	p := Pair{Access: SecretFrom(access), Refresh: SecretFrom(refresh)}
	parsed, ok := ParseOAuth(p.Access)
	if !ok {
		return Pair{}, ErrSealed
	}
	p.ID = parsed.ID
	return p, nil
}

func sealBox(old Secret) (cipher.AEAD, error) {
	parsed, ok := ParseOAuth(old)
	if !ok {
		return nil, fmt.Errorf("%w: it is not an OAuth token", ErrSealed)
	}
	key, err := hkdf.Key(sha256.New, []byte(old.Reveal()), nil, sealContext+parsed.ID, sealKeySize)
	if err != nil {
		return nil, fmt.Errorf("derive the key of a replacement pair: %w", err)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("encrypt a replacement pair: %w", err)
	}
	return cipher.NewGCMWithRandomNonce(block)
}
