package trust

import (
	"cmp"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"
	"unicode"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/spelling"
	"jeton/internal/text/strictjson"
	"jeton/model/token"
	"jeton/model/workload"
)

// Issuer describes a platform that signs JWTs, and where its keys are. Without JWKSURL and JWKS,
// they are found by OpenID Connect discovery.
type Issuer struct {
	Preset string `json:"preset,omitempty"`
	// URL is the JWTs' iss, or spiffe://DOMAIN for JWT-SVIDs without one. A preset may supply it.
	// With JWKSURL or JWKS, it need not be a URL.
	URL string `json:"url,omitempty"`
	// Audience is what the JWTs must name in aud; "" means the cluster setting oauth.issuer.
	Audience string          `json:"audience,omitempty"`
	JWKSURL  string          `json:"jwks_url,omitempty"`
	JWKS     json.RawMessage `json:"jwks,omitempty"` // pasted keys

	// The other fields are for fetching keys.

	CA string `json:"ca,omitempty"` // PEM; replaces the system's CAs
	// BearerTokenFile is the name of a file in the folder TokenFolder of each node's config
	// directory. It is not a path, so that the API cannot make a node send any other file.
	BearerTokenFile string `json:"bearer_token_file,omitempty"`
	AllowPrivate    bool   `json:"allow_private_addresses,omitempty"`
}

// TokenFolder holds the files that Issuer.BearerTokenFile can name.
const TokenFolder = "issuer_tokens"

// The limits of an Issuer, in bytes.
const (
	maxURL = 1024
	maxCA  = 64 << 10
)

// WithDefaults returns the issuer as it is stored: with what its preset supplies.
func (i Issuer) WithDefaults() Issuer {
	i.URL = workload.CanonicalIssuer(cmp.Or(i.URL, platforms[i.Preset].url))
	i.AllowPrivate = i.AllowPrivate || i.InCluster()
	return i
}

// InCluster reports whether the keys come from the API server of the Kubernetes cluster in which
// the nodes run, with the CA and the token of their pods.
func (i Issuer) InCluster() bool {
	u, err := url.Parse(cmp.Or(i.JWKSURL, i.URL))
	return err == nil && i.Preset == Kubernetes && i.JWKS == nil && i.CA == "" && i.BearerTokenFile == "" && isAPIServer(u)
}

func isAPIServer(u *url.URL) bool { return strings.HasPrefix(hostOf(u)+".", "kubernetes.default.svc.") }

// Check returns everything that is wrong with an issuer of that name.
func (i Issuer) Check(name string) (faults []string) {
	i = i.WithDefaults()
	for _, err := range []error{checkName("an issuer", name), i.checkIdentity(), i.checkAudience(), i.checkKeys()} {
		if err != nil {
			faults = append(faults, err.Error())
		}
	}
	return faults
}

// CheckForm is Check, which needs no other record.
func (i Issuer) CheckForm(name string) (faults []string) { return i.Check(name) }

func checkName(of, name string) error {
	if !token.ValidName(name) || token.Redact(name) != name {
		return errors.New("the name of " + of + " must have 1 to 256 ASCII letters, digits, hyphens or underscores, and must not begin with an underscore or have the form of a token")
	}
	return nil
}

func (i Issuer) checkIdentity() error {
	p, known := platforms[i.Preset]
	switch {
	case i.Preset != "" && !known:
		return fmt.Errorf("unknown [preset] [%.40s]; it must be one of [%s]%s", i.Preset, strings.Join(Presets(), ", "), spelling.LowerCase(i.Preset, Presets()...))
	case i.URL == "" && known:
		return fmt.Errorf("the preset [%s] needs a [url], such as %s", i.Preset, p.example)
	case i.URL == "":
		return errors.New("an issuer needs a [url] or a [preset]")
	}
	if at := platformAt(i.URL); at != "" && at != i.Platform() {
		return fmt.Errorf("[url] belongs to the preset [%s], not to [%s]", at, i.Preset)
	}
	discovered := i.JWKS == nil && i.JWKSURL == ""
	if !strings.Contains(i.URL, "://") { // RFC 7519 allows any string
		switch {
		case len(i.URL) > maxURL || !isPlain(i.URL) || token.Redact(i.URL) != i.URL:
			return fmt.Errorf("[url] must have at most %d bytes, no control characters or surrounding spaces, and no token", maxURL)
		case discovered:
			return errors.New("[url] must be a URL such as https://issuer.example; if the JWTs' [iss] is not one, also give [jwks_url] or [jwks]")
		}
		return nil
	}
	u, err := parseURL("url", i.URL)
	if err != nil {
		return err
	}
	switch {
	case discovered && (u.Scheme != "https" && u.Scheme != "http" && u.Scheme != "spiffe" || u.RawQuery != ""):
		return errors.New("[url] must be an https URL without a query; if the JWTs' [iss] is not one, also give [jwks_url] or [jwks]")
	case u.Scheme == "spiffe" && i.URL != "spiffe://"+hostOf(u):
		return errors.New("[url] must name only the trust domain, in lower case, such as spiffe://example.org")
	case strings.HasSuffix(u.Path, DiscoveryPath):
		return errors.New("[url] must be the JWTs' [iss]: leave out " + DiscoveryPath)
	}
	return nil
}

// DiscoveryPath follows an issuer's URL in the address of its discovery document.
const DiscoveryPath = "/.well-known/openid-configuration"

// parseURL never quotes the URL, which may hold a password.
func parseURL(field, text string) (*url.URL, error) {
	u, err := url.Parse(text)
	switch {
	case len(text) > maxURL:
		return nil, fmt.Errorf("[%s] must have at most %d bytes", field, maxURL)
	case err != nil || u.Hostname() == "" || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' || r == '#' }):
		return nil, fmt.Errorf("[%s] must be a URL such as https://issuer.example, in ASCII and without spaces or a fragment", field)
	case u.User != nil:
		return nil, fmt.Errorf("[%s] must not contain a user or a password; see [bearer_token_file]", field)
	}
	return u, nil
}

func (i Issuer) checkAudience() error {
	if len(i.Audience) > maxURL || !isPlain(i.Audience) {
		return fmt.Errorf("[audience] must have at most %d bytes, and no control characters or surrounding spaces", maxURL)
	}
	u, err := url.Parse(i.Audience)
	if i.Platform() == Kubernetes && (i.Audience == i.URL || err == nil && isAPIServer(u)) {
		return errors.New("[audience] must not be that of the API server, whose tokens must not leave their pods; leave it out, and give the pods a projected token")
	}
	return nil
}

// isPlain reports whether a text is what it seems to be on a screen.
func isPlain(text string) bool {
	return text == strings.TrimSpace(text) && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

var fileName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,127}$`)

func (i Issuer) checkKeys() error {
	switch {
	case i.JWKS != nil && (i.JWKSURL != "" || i.CA != "" || i.BearerTokenFile != ""):
		return errors.New("the keys in [jwks] are not fetched, so [jwks_url], [ca] and [bearer_token_file] must be left out")
	case i.JWKS != nil:
		if err := CheckKeySet(i.JWKS); err != nil {
			return fmt.Errorf("[jwks] cannot be used: %w", err)
		}
		return nil
	case i.BearerTokenFile != "" && !fileName.MatchString(i.BearerTokenFile):
		return errors.New("[bearer_token_file] must be the name of a file in the folder " + TokenFolder + " of each node's config directory, not a path")
	case i.CA != "" && !onlyCertificates(i.CA):
		return fmt.Errorf("[ca] must hold certificates in PEM and no key, in at most %d bytes", maxCA)
	case i.JWKSURL != "":
		u, err := parseURL("jwks_url", i.JWKSURL)
		if err != nil {
			return err
		}
		return i.checkSource(u, "[jwks_url] must begin with https://")
	}
	if u, err := parseURL("url", i.URL); err == nil { // checkIdentity reports any other
		return i.checkSource(u, "keys are discovered only at a [url] that begins with https://; give [jwks_url] or [jwks]")
	}
	return nil
}

// CheckKeySet returns an error unless the key set has a key that can verify JWTs, and no private key.
func CheckKeySet(set []byte) error {
	_, _, err := workload.ParseKeySet(set)
	if mistake := strictjson.FindMistake(string(set)); mistake != nil {
		return fmt.Errorf("%w, but %w", err, mistake)
	}
	return err
}

// checkSource refuses early what every fetch would refuse.
func (i Issuer) checkSource(u *url.URL, notHTTPS string) error {
	if u.Scheme != "https" {
		return errors.New(notHTTPS)
	}
	if address, err := netip.ParseAddr(u.Hostname()); err == nil {
		return i.CheckAddress(address)
	}
	return nil
}

// onlyCertificates keeps a private key, which people store beside a certificate, out of a record
// that the API shows.
func onlyCertificates(text string) bool {
	if len(text) > maxCA {
		return false
	}
	count := 0
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		if _, err := x509.ParseCertificate(block.Bytes); err != nil || block.Type != "CERTIFICATE" {
			return false
		}
		count++
	}
	return count > 0 && count == strings.Count(text, "-----BEGIN")
}
