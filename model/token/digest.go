package token

import (
	"crypto/md5"  // to read old files only
	"crypto/sha1" // likewise
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
)

const (
	prefixSSHA256 = "{SSHA256}"
	prefixSHA     = "{SHA}"
	prefixMD5     = "{MD5}"

	ssha256Salt = 8 // bytes
)

var errDigest = errors.New("does not have the length or base64 that its prefix requires")

// digestHash is one round of a hash function over the secret and a salt.
type digestHash struct {
	prefix string // of the function
	salt   []byte
	sum    []byte
}

// parseDigest reads the salt and the sum after it, which are encoded separately.
func parseDigest(prefix, text string, sumSize, saltSize int) (stored, error) {
	saltText := base64.StdEncoding.EncodedLen(saltSize)
	if len(text) < saltText {
		return nil, errDigest
	}
	salt, err := decodeBase64(base64.StdEncoding, text[:saltText])
	if err != nil || len(salt) != saltSize {
		return nil, errDigest
	}
	sum, err := decodeBase64(base64.StdEncoding, text[saltText:])
	if err != nil || len(sum) != sumSize {
		return nil, errDigest
	}
	return digestHash{prefix, salt, sum}, nil
}

func (h digestHash) verify(secret string) bool {
	input := append([]byte(secret), h.salt...)
	switch h.prefix {
	case prefixSHA:
		sum := sha1.Sum(input)
		return subtle.ConstantTimeCompare(sum[:], h.sum) == 1
	case prefixMD5:
		sum := md5.Sum(input)
		return subtle.ConstantTimeCompare(sum[:], h.sum) == 1
	default:
		sum := sha256.Sum256(input)
		return subtle.ConstantTimeCompare(sum[:], h.sum) == 1
	}
}

// verifySSHA256 is parseDigest and verify without an allocation, for the hash that each request with
// an index-backed token needs.
func verifySSHA256(text, secret string) bool {
	saltText := min(len(text), strictPadded.EncodedLen(ssha256Salt))
	input, ok := appendDecoded(append(make([]byte, 0, 64), secret...), strictPadded, text[:saltText])
	if !ok || len(input) != len(secret)+ssha256Salt {
		return false
	}
	sum := sha256.Sum256(input)
	return subtle.ConstantTimeCompare(strictPadded.AppendEncode(make([]byte, 0, 64), sum[:]), []byte(text[saltText:])) == 1
}

func (digestHash) algorithm() Algorithm { return Algorithm{} }

// HashFast returns the {SSHA256} of a secret with a random salt. It is for secrets of 128
// random bits, which cannot be guessed. A password needs an Algorithm.
func HashFast(secret Secret) Hash { return hashSalted(secret, random(ssha256Salt)) }

// HashRepeatably is like HashFast, but derives the salt from the secret. A holder that repeats the
// renewal of its token must send the same hash.
func HashRepeatably(secret Secret) Hash {
	salt := sha256.Sum256([]byte("salt of " + secret.Reveal()))
	return hashSalted(secret, salt[:ssha256Salt])
}

func hashSalted(secret Secret, salt []byte) Hash {
	sum := sha256.Sum256(append([]byte(secret.Reveal()), salt...))
	text := base64.StdEncoding.AppendEncode(append(make([]byte, 0, 80), prefixSSHA256...), salt)
	parts := stored(digestHash{prefixSSHA256, salt, sum[:]})
	return Hash{hide(string(base64.StdEncoding.AppendEncode(text, sum[:]))), &parts}
}
