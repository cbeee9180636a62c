package token

import (
	"bytes"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"time"
)

// The format of an OAuth token before base64: a version, a kind, an id and a secret. The
// version is not 0, so an OAuth token is never mistaken for a service account token: see
// bearerMagic.
const (
	oauthVersion = 1

	oauthTimeSize   = 6 // Unix milliseconds, big-endian
	oauthIDSize     = 16
	oauthSecretSize = 24
	oauthHeaderSize = 2 // version and kind
	oauthSize       = oauthHeaderSize + oauthIDSize + oauthSecretSize
)

// OAuthKind distinguishes access tokens and refresh tokens.
type OAuthKind byte

// The kinds of OAuth tokens.
const (
	AccessToken  OAuthKind = 1
	RefreshToken OAuthKind = 2
)

// OAuth is the information in an OAuth token's text. It can be forged, so the token's
// hash must be verified.
type OAuth struct {
	// ID is the same for the two tokens of a pair: 32 hexadecimal digits in lower case.
	// Ids sort by time.
	ID   string
	Kind OAuthKind
	Made time.Time // to the millisecond
}

// MayExistAt reports whether a node can have made the token by that time, even with a wrong clock. One
// in 32,768 random keys of a token's length parses as one, but nearly all of those name a far future.
func (o OAuth) MayExistAt(now time.Time) bool { return o.Made.Before(now.AddDate(1, 0, 0)) }

// Pair is an access token and the refresh token that is issued with it.
type Pair struct {
	ID              string
	Access, Refresh Secret
}

// NewPair creates a pair of tokens with secrets of 192 bits each.
func NewPair(now time.Time) Pair {
	id := binary.BigEndian.AppendUint64(nil, uint64(max(0, now.UnixMilli())))
	id = append(id[8-oauthTimeSize:], random(oauthIDSize-oauthTimeSize)...)
	return Pair{ID: hex.EncodeToString(id), Access: newOAuth(AccessToken, id), Refresh: newOAuth(RefreshToken, id)}
}

func newOAuth(kind OAuthKind, id []byte) Secret {
	raw := bytes.Join([][]byte{{oauthVersion, byte(kind)}, id, random(oauthSecretSize)}, nil)
	return SecretFrom(base64.StdEncoding.EncodeToString(raw))
}

// ParseOAuth parses the text of a token of NewPair: padded base64 of the standard
// alphabet. Each token has exactly one text.
func ParseOAuth(text Secret) (OAuth, bool) {
	if len(text.Reveal()) != base64.StdEncoding.EncodedLen(oauthSize) {
		return OAuth{}, false
	}
	raw, ok := appendDecoded(make([]byte, 0, oauthSize), strictPadded, text.Reveal())
	if !ok || len(raw) != oauthSize || raw[0] != oauthVersion {
		return OAuth{}, false
	}
	kind, id := OAuthKind(raw[1]), raw[oauthHeaderSize:][:oauthIDSize]
	if kind != AccessToken && kind != RefreshToken {
		return OAuth{}, false
	}
	milli := binary.BigEndian.Uint64(id) >> (64 - 8*oauthTimeSize)
	return OAuth{ID: string(hex.AppendEncode(make([]byte, 0, 2*oauthIDSize), id)), Kind: kind, Made: time.UnixMilli(int64(milli))}, true
}

// HashOAuth returns the stored hash of a token: the hexadecimal SHA-256 of its text. It
// needs no salt, because all tokens are different and 192 bits cannot be guessed.
func HashOAuth(text Secret) string {
	sum := sha256.Sum256([]byte(text.Reveal()))
	return hex.EncodeToString(sum[:])
}

// VerifyOAuth reports, in constant time, whether stored is the HashOAuth of the text.
func VerifyOAuth(stored string, text Secret) bool {
	sum := sha256.Sum256(append(make([]byte, 0, 64), text.Reveal()...))
	return subtle.ConstantTimeCompare(hex.AppendEncode(make([]byte, 0, 2*sha256.Size), sum[:]), []byte(stored)) == 1
}
