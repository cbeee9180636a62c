package trust

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"jeton/model/workload"
)

// Trust lets the workloads whose JWTs have certain claims act as an account.
type Trust struct {
	Issuer string `json:"issuer"`
	// Claims must all match. A name that begins with / is a JSON pointer, and a * in a value
	// matches any text.
	Claims map[string]string `json:"claims"`
	// Roles limits the account's roles; nil means all of them, and an empty list none.
	Roles       []string `json:"roles,omitzero"`
	SingleUse   bool     `json:"single_use"`
	Description string   `json:"description,omitempty"`
}

// The limits of a Trust.
const (
	maxClaims      = 32
	maxClaimName   = 256  // bytes
	maxClaimValue  = 1024 // bytes
	maxDescription = 1000 // characters
)

// Check returns everything that is wrong with a trust of that name and issuer, apart from its roles.
// If nothing is, it returns warnings about what the trust admits, which include its Mistakes.
func (t Trust) Check(name string, issuer Issuer) (faults, warnings []string) {
	if faults = t.CheckForm(name); faults != nil {
		return faults, nil
	}
	issuer = issuer.WithDefaults()
	claims := t.plainClaims()
	if strings.HasPrefix(issuer.URL, "spiffe:") && !strings.HasPrefix(claims["sub"], issuer.URL+"/") {
		return []string{fmt.Sprintf("a trust of issuer [%s] needs the claim [sub] in the form %s/PATH", t.Issuer, issuer.URL)}, nil
	}
	p, known := platforms[issuer.Platform()]
	if !known {
		if faults, warnings = checkOnUnknownPlatform(issuer.URL, claims); faults != nil {
			return faults, nil
		}
		return nil, append(warnings, nearMisses(claims)...)
	}
	id, ok := p.identify(claims)
	if !ok {
		return []string{fmt.Sprintf("this trust would admit strangers: none of its claims limits it to one owner's workloads at issuer [%s]; %s", t.Issuer, p.advice)}, nil
	}
	warnings = slices.Concat(t.Mistakes(issuer), nearMisses(claims), id.warnings())
	if p.warn != nil {
		warnings = append(warnings, p.warn(claims)...)
	}
	return nil, warnings
}

// Mistakes returns what no write may introduce into a valid trust. A mistake has the same text in every version of it.
func (t Trust) Mistakes(issuer Issuer) []string {
	// A near miss is only a warning: it admits nobody, and a claim that really has such a value has no other spelling.
	return append(t.Exposures(issuer), mistakes(issuer.Platform(), t.plainClaims())...)
}

// Exposures returns the mistakes by which a trust admits workloads that others control.
func (t Trust) Exposures(issuer Issuer) (exposures []string) {
	claims := t.plainClaims()
	p, known := platforms[issuer.Platform()]
	if !known && sharedIssuer.MatchString(issuer.URL) {
		_, warnings := checkOnUnknownPlatform(issuer.URL, claims)
		return slices.DeleteFunc(warnings, func(warning string) bool { return !strings.HasPrefix(warning, allCustomers) })
	}
	if p.event.claim != "" && claims[p.event.claim] == "" {
		exposures = append(exposures, fmt.Sprintf("jobs that strangers can start, such as %s, match this trust of issuer [%s]: add the claim %s=push, or %[3]s=* for every event",
			p.event.examples, t.Issuer, p.event.claim))
	}
	if p.exposures != nil {
		exposures = append(exposures, p.exposures(claims)...)
	}
	return exposures
}

func (t Trust) plainClaims() map[string]string {
	claims := make(map[string]string, len(t.Claims))
	for name, value := range t.Claims {
		claims[plainName(name)] = value
	}
	return claims
}

// CheckForm is the part of Check that needs no issuer.
func (t Trust) CheckForm(name string) (faults []string) {
	if err := checkName("a trust", name); err != nil {
		faults = append(faults, err.Error())
	}
	if checkName("", t.Issuer) != nil {
		faults = append(faults, "[issuer] must be the name of an issuer, such as github, not its URL")
	}
	if utf8.RuneCountInString(t.Description) > maxDescription {
		faults = append(faults, fmt.Sprintf("[description] must have at most %d characters", maxDescription))
	}
	if len(t.Claims) == 0 || len(t.Claims) > maxClaims {
		return append(faults, fmt.Sprintf("a trust needs 1 to %d [claims], one of which identifies the workload, such as [sub]", maxClaims))
	}
	for _, name := range slices.Sorted(maps.Keys(t.Claims)) {
		_, twice := t.Claims[plainName(name)]
		switch value := t.Claims[name]; {
		case name == "" || len(name) > maxClaimName || !isPlain(name):
			faults = append(faults, fmt.Sprintf("the name of a claim must have 1 to %d bytes, and no control characters or surrounding spaces", maxClaimName)+hiddenIn(name))
		case twice && name != plainName(name):
			faults = append(faults, fmt.Sprintf("[%s] and [%s] are the same claim; leave out one of them", name, plainName(name)))
		case value == "" || len(value) > maxClaimValue || !isPlain(value):
			faults = append(faults, fmt.Sprintf("the value of claim [%s] must have 1 to %d bytes, and no control characters or surrounding spaces", name, maxClaimValue)+hiddenIn(value))
		}
	}
	if _, err := workload.Compile(t.Claims); err != nil && faults == nil {
		return []string{err.Error()}
	}
	return faults
}

// plainName returns sub for the pointer /sub, so that both spellings get the same rules.
func plainName(claim string) string {
	if name, pointer := strings.CutPrefix(claim, "/"); pointer && !strings.ContainsAny(name, "/~") {
		return name
	}
	return claim
}

// identify returns the best condition that limits the claims to one owner.
func (p platform) identify(claims map[string]string) (identity, bool) {
	for _, id := range p.identities {
		if id.form.MatchString(claims[id.claim]) {
			return id, true
		}
	}
	return identity{}, false
}

func (id identity) warnings() []string {
	if id.idClaim == "" {
		return nil
	}
	return []string{fmt.Sprintf("[%s] matches by a name, which a stranger can register after a rename or deletion; match [%s] too", id.claim, id.idClaim)}
}

// circumstances are claims that describe a token or a job, but not whose it is.
var circumstances = strings.Fields(`
	iss aud exp nbf iat jti typ ver nonce scope auth_time acr amr email_verified
	ref ref_type ref_path ref_protected head_ref base_ref sha build_branch event_name workflow job_workflow_ref
	environment environment_protected deployment_tier pipeline_source runner_environment run_attempt run_number
	repository_visibility project_visibility`)

// subjectForms are how sub begins on the known platforms.
var subjectForms = []string{"repo:", "project_path:", "system:serviceaccount:", "spiffe://"}

// checkOnUnknownPlatform judges a trust whose issuer has no preset and an unknown URL. It may still
// be a self-hosted known platform, so the claims of those keep their rules.
func checkOnUnknownPlatform(issuerURL string, claims map[string]string) (faults, warnings []string) {
	judged := slices.Clone(circumstances)
	for _, name := range []string{GitHub, GitLab, Forgejo, Kubernetes, SPIFFE} {
		if id, ok := platforms[name].identify(claims); ok {
			return nil, id.warnings()
		}
		for _, id := range platforms[name].identities {
			judged = append(judged, id.claim)
		}
	}
	doubtful := "" // names a condition that other customers of the issuer may meet
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		value := claims[name]
		switch {
		case name == "sub" && hasKnownForm(value), name != "sub" && slices.Contains(judged, name):
		case !strings.Contains(value, "*") && (name == "sub" || strings.HasSuffix(name, "id")):
			return nil, nil
		case !strings.Contains(value, "*"):
			doubtful = "[" + name + "]"
		case strings.ContainsFunc(value, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }):
			doubtful = "the * in [" + name + "]"
		}
	}
	if doubtful == "" {
		return []string{"this trust would admit strangers: none of its claims identifies a workload; add [sub] or an id with an exact value"}, nil
	}
	if warning := warnOtherCustomers(issuerURL, claims); warning != "" {
		return nil, []string{warning}
	}
	return nil, []string{fmt.Sprintf("Jeton does not know this issuer's claims; if others use the issuer too, make sure that %s cannot match their workloads", doubtful)}
}

// hasKnownForm reports whether a condition on sub can match a subject of a known platform.
func hasKnownForm(sub string) bool {
	begin, _, star := strings.Cut(sub, "*")
	return slices.ContainsFunc(subjectForms, func(form string) bool {
		return strings.HasPrefix(begin, form) || star && strings.HasPrefix(form, begin)
	})
}
