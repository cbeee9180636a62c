package settings

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"jeton/internal/testing/testkit"
)

const providerFile = `
xpack.security.authc.realms.oidc:
  My-IdP:
    op.issuer: https://id.example/
    rp: {client_id: jeton, client_secret_file: secret}
    claims:
`

func TestAProviderIsSetByFileVariablesAndFlags(t *testing.T) {
	if _, ok := mustLoad(t, "", nil, nil).Provider(); ok {
		t.Error("a provider without settings")
	}
	const variable = "JETON_XPACK_SECURITY_AUTHC_REALMS_OIDC_MY_IDP_"
	p, _ := mustLoad(t, providerFile, []string{providerPrefix + "My-IdP.op.userinfo=false"}, []string{variable + "RP_REQUESTED_SCOPES=openid groups,email"}).Provider()
	if p.Name != "My-IdP" || p.Issuer != "https://id.example/" || p.Userinfo || p.TrustEmail || p.GroupClaim != "groups" || !slices.Equal(p.Scopes, []string{"openid", "groups", "email"}) {
		t.Errorf("got %+v", p)
	}
	p, _ = mustLoad(t, "", nil, []string{
		variable + "OP_ISSUER=https://id.example", variable + "RP_CLIENT_ID=jeton", variable + "RP_CLIENT_SECRET_FILE=secret", variable + "CLAIMS_TRUST_EMAIL=true",
	}).Provider()
	if p.Name != "my_idp" || p.ClientID != "jeton" || !p.Userinfo || !p.TrustEmail {
		t.Errorf("got %+v", p)
	}
}

func TestMistakesInAProvidersSettingsAreExplained(t *testing.T) {
	for override, want := range map[string]string{
		"other.op.issuer=https://other.example":                                "two providers",
		"My-IdP.op.issuer=http://id.example":                                   "an https URL",
		"My-IdP.op.issuer=https://id.example/.well-known/openid-configuration": "openid-configuration, remove that",
		"My-IdP.rp.scopes=email":                                               "docs/access/providers.md",
		"op.issuer=https://id.example":                                         "docs/access/providers.md",
		"My-IdP.claims.group=roles":                                            "did you mean [" + providerPrefix + "My-IdP.claims.groups]",
		"My-IdP.rp.client_secret=s3cret":                                       "put the secret in a file",
	} {
		_, _, err := load(t, providerFile, []string{providerPrefix + override}, nil, fakeMachine())
		testkit.WantError(t, err, want)
	}
	_, _, err := load(t, "", []string{providerPrefix + "corp.rp.client_id=jeton"}, nil, fakeMachine())
	testkit.WantError(t, err, "["+providerPrefix+"corp.op.issuer]")
	_, _, err = load(t, "", []string{"xpack.security.authc.realm.oidc.corp.rp.client_id=jeton"}, nil, fakeMachine())
	testkit.WantError(t, err, "docs/access/providers.md")
}

func TestTheClientsSecretIsReadAsPeopleSaveIt(t *testing.T) {
	dir := t.TempDir()
	s, _, err := loadFrom(t, dir, providerFile, nil, nil, fakeMachine())
	if err != nil {
		t.Fatal(err)
	}
	p, _ := s.Provider()
	path := filepath.Join(dir, "secret")
	read := func(text string) (string, error) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		secret, err := p.Secret()
		return secret.Reveal(), err
	}
	for way, save := range testkit.WaysToSave() {
		if got, err := read(save("s3#cret\n")); got != "s3#cret" {
			t.Errorf("%s: got %q, %v", way, got, err)
		}
	}
	_, err = read("id\nsecret\n")
	testkit.WantError(t, err, "more than one line")
	if runtime.GOOS != "windows" && os.Chmod(path, 0o644) == nil {
		_, err = p.Secret()
		testkit.WantError(t, err, "chmod 600")
	}
}

func TestAKeySetIsAURLOrAFileInTheConfigDirectory(t *testing.T) {
	const setting = providerPrefix + "My-IdP.op.jwkset_path="
	dir := t.TempDir()
	for value, want := range map[string]string{"https://id.example/keys?p=1": "https://id.example/keys?p=1", "oidc/jwks.json": filepath.Join(dir, "oidc", "jwks.json")} {
		s, _, err := loadFrom(t, dir, providerFile, []string{setting + value}, nil, fakeMachine())
		if p, _ := s.Provider(); p.KeySet != want {
			t.Errorf("%s: got %q, %v", value, p.KeySet, err)
		}
	}
	_, _, err := load(t, providerFile, []string{setting + "http://id.example/keys"}, nil, fakeMachine())
	testkit.WantError(t, err, "an https URL, or the path")
}

func TestElasticsearchsOtherRealmSettingsAreExplained(t *testing.T) {
	for key, want := range map[string]string{
		"order":                      "remove it",
		"enabled":                    "remove all",
		"op.token_endpoint":          "discovery document",
		"op.userinfo_endpoint":       "discovery document",
		"rp.redirect_uri":            "/_jeton/login/callback",
		"rp.response_type":           "code flow",
		"claims.mail":                "metadata.oidc(CLAIM)",
		"claim_patterns.principal":   "whole claim",
		"http.proxy.host":            "HTTPS_PROXY",
		"http.socket_timeout":        "remove it",
		"ssl.truststore.path":        "[ssl.certificate_authorities]",
		"ssl.verification_mode":      "[ssl.certificate_authorities]",
		"authorization_realms":       "role mappings",
		"op.jwksetpath":              "op.jwkset_path]?",
		"ssl.certificate_authoritis": "ssl.certificate_authorities]?",
	} {
		_, _, err := load(t, providerFile, []string{providerPrefix + "My-IdP." + key + "=1"}, nil, fakeMachine())
		testkit.WantError(t, err, want)
	}
}

func TestADownloadedSecretOfSeveralLinesIsCalledJSON(t *testing.T) {
	p := provider{secretFile: filepath.Join(t.TempDir(), "secret")}
	if err := os.WriteFile(p.secretFile, []byte("{\n  \"client_secret\": \"s3cret\"\n}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := p.readSecret()
	testkit.WantError(t, err, "JSON")
}
