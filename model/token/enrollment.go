package token

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
)

// EnrollmentPrefix begins the text of an Enrollment, and names its version.
const EnrollmentPrefix = "jeton-enroll1."

// maxEnrollmentLength bounds the text of an Enrollment, in bytes.
const maxEnrollmentLength = 32 << 10

// Enrollment is what a machine needs to find the cluster, to verify it, and to choose one token's secret. As text,
// it is one line.
type Enrollment struct {
	// Bearer names the token. Its Secret only enrolls, and is never the token's.
	Bearer
	URLs []string // of the nodes
	CAs  [][]byte // the certificates that verify the nodes, in DER
	// ExternalCA is set if they are not the cluster's own, so that the machine may trust them already.
	ExternalCA bool
}

// encodedEnrollment is the JSON inside of the text.
type encodedEnrollment struct {
	Token      string   `json:"token"` // NAMESPACE/SERVICE/NAME
	Secret     string   `json:"secret"`
	URLs       []string `json:"urls"`
	CAs        [][]byte `json:"cas,omitempty"`
	ExternalCA bool     `json:"external_ca,omitempty"`
}

// Encode returns the text for ParseEnrollment. It contains the secret.
func (e Enrollment) Encode() string {
	data, _ := json.Marshal(encodedEnrollment{e.QualifiedName(), e.Secret.Reveal(), e.URLs, e.CAs, e.ExternalCA}) // strings and bytes cannot fail
	return EnrollmentPrefix + base64.RawURLEncoding.EncodeToString(data)
}

// The errors of ParseEnrollment.
var (
	ErrNoEnrollment = errors.New("that is not an enrollment string, which begins with " + EnrollmentPrefix +
		"; get one with `jeton token create --enroll`")
	ErrDamagedEnrollment = errors.New("the enrollment string is incomplete or damaged: copy the whole line again")
)

// ParseEnrollment reads the text of an Enrollment. It allocates nothing for other kinds of credentials.
func ParseEnrollment(text string) (Enrollment, error) {
	body, ok := strings.CutPrefix(text, EnrollmentPrefix)
	if !ok || len(text) > maxEnrollmentLength {
		return Enrollment{}, ErrNoEnrollment
	}
	var e encodedEnrollment
	if data, err := base64.RawURLEncoding.DecodeString(body); err != nil || json.Unmarshal(data, &e) != nil {
		return Enrollment{}, ErrDamagedEnrollment
	}
	names := strings.Split(e.Token, "/")
	if len(names) != 3 || !ValidName(names[0]) || !ValidName(names[1]) || !ValidName(names[2]) || e.Secret == "" || len(e.URLs) == 0 {
		return Enrollment{}, ErrDamagedEnrollment
	}
	return Enrollment{Bearer{names[0], names[1], names[2], SecretFrom(e.Secret)}, e.URLs, e.CAs, e.ExternalCA}, nil
}
