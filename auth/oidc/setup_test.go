package oidc

import (
	"context"
	"encoding/base64"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
)

// wantOutcome expects an error with that text, or ann in the group ops if want is empty.
func wantOutcome(t *testing.T, p *Provider, want string) {
	t.Helper()
	if got, err := signIn(t, p); want != "" {
		testkit.WantError(t, err, want)
	} else if err != nil || !strings.Contains(summary(got), `groups=["ops"]`) {
		t.Errorf("got %s, %v", summary(got), err)
	}
}

func TestLargeTokensAndSignedUserinfo(t *testing.T) {
	op := testissuer.NewProvider(t)
	ops := said{"groups": "ops"}
	padded := func(kib int) said { return ann(ops.With("picture", strings.Repeat("x", kib<<10))) }
	signed := func(info said) behavior { return behavior{IDToken: ann(nil), Userinfo: info, SignUserinfo: op.Sign} }
	signedBy := func(sign func(said) string) behavior { return behavior{IDToken: ann(nil), SignUserinfo: sign} }
	for name, c := range map[string]struct {
		behavior
		want string
	}{
		"everything is large":        {behavior{IDToken: padded(90), Userinfo: padded(90), SignUserinfo: op.Sign, AccessTokenSize: 200 << 10}, ""},
		"a header is too small":      {behavior{IDToken: ann(nil), Userinfo: ops, AccessTokenSize: 20 << 10, MaxHeader: 8 << 10}, ""},
		"the form does not help":     {behavior{IDToken: ann(nil), AccessTokenSize: 20 << 10, Handlers: handlers{"/userinfo": responds(400, "")}}, "access token of 20480 bytes"},
		"too large an ID token":      {behavior{IDToken: padded(100)}, "the limit is 131072: let the provider send only the groups"},
		"too large a userinfo":       {behavior{IDToken: ann(nil), Userinfo: padded(600)}, "let the provider send only the groups"},
		"signed":                     {signed(ops), ""},
		"for several audiences":      {signed(ops.With("aud", []string{"other", "jeton"})), ""},
		"from another issuer":        {signed(said{"iss": "https://other.example"}), "userinfo: its claim [iss] is [https://other.example]"},
		"without an issuer":          {signed(said{"iss": nil}), "userinfo: its claim [iss]"},
		"for another client":         {signed(said{"aud": "other"}), "userinfo: its claim [aud]"},
		"without an audience":        {signed(said{"aud": nil}), "userinfo: its claim [aud]"},
		"about somebody else":        {signed(said{"sub": "2"}), "[sub] differs"},
		"expired":                    {signed(said{"exp": 1}), "userinfo: the JWT expired"},
		"signed with an unknown key": {signedBy(op.SignWithOtherKey), "userinfo: none of the provider's keys"},
		"signed with HMAC":           {signedBy(op.SignWithPublicKey), "userinfo: it is signed with the client's secret"},
		"not signed":                 {signedBy(testissuer.Unsigned), "[none] is not accepted"},
		"encrypted": {signedBy(func(said) string {
			return base64.RawURLEncoding.EncodeToString([]byte(`{"enc":"A128GCM"}`)) + ".b.c.d.e"
		}), "userinfo: it is encrypted"},
		"an empty JWT":               {signedBy(func(said) string { return "" }), "userinfo: the JWT is malformed"},
		"a JWT that is sent as JSON": {behavior{IDToken: ann(nil), Handlers: handlers{"/userinfo": responds(200, op.Sign(said{"iss": op.URL, "aud": "jeton", "sub": "1", "groups": "ops"}))}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			op.Set(c.behavior)
			wantOutcome(t, clientOf(t, op, nil), c.want)
		})
	}
}

func wantProblem(t *testing.T, p *Provider, want string) {
	t.Helper()
	if got := p.Problem(); !strings.Contains(got, want) || want == "" && got != "" {
		t.Errorf("the problem is %q, want %q", got, want)
	}
}

func TestKeysComeFromAFileThatCanBeReplaced(t *testing.T) {
	op, file := testissuer.NewProvider(t), filepath.Join(t.TempDir(), "jwks.json")
	op.Set(behavior{IDToken: ann(said{"groups": "ops"}), SignUserinfo: op.Sign, Metadata: said{"jwks_uri": nil}})
	p := clientOf(t, op, func(c *Config) { c.KeySet = file })
	wantProblem(t, p, file)
	if _, err := signIn(t, p); err == nil || strings.Contains(err.Error(), file) || !strings.Contains(err.Error(), "jeton status") {
		t.Errorf("without the file: %v", err)
	}
	testkit.WriteFile(t, file, string(op.PublicKey()))
	wantProblem(t, p, "[op.jwkset_path]")
	testkit.WriteFile(t, file, "{\n\"keys\": [],\n}\n")
	wantProblem(t, p, "line 2 has a trailing comma")
	for way, save := range testkit.WaysToSave() {
		t.Run(way, func(t *testing.T) {
			if err := os.WriteFile(file, []byte(save(string(op.JWKS())+"\n")), 0o600); err != nil {
				t.Fatal(err)
			}
			wantProblem(t, p, "")
		})
	}
	wantOutcome(t, p, "")

	op.Rotate()
	wantOutcome(t, p, "[op.jwkset_path]")
	wantProblem(t, p, "current keys")
	testkit.WriteFile(t, file, string(op.JWKS()))
	wantProblem(t, p, "")
	wantOutcome(t, p, "")
	if op.Fetches() != 0 || p.settings()["op.jwkset_path"] != "a file" || clientOf(t, op, nil).settings()["op.jwkset_path"] != "" {
		t.Errorf("%d fetches, and the settings %v", op.Fetches(), p.settings())
	}
}

func TestKeysComeFromAURL(t *testing.T) {
	op, mirror := testissuer.NewProvider(t), testissuer.NewProvider(t)
	op.Set(behavior{IDToken: ann(said{"groups": "ops"})})
	p := clientOf(t, op, func(c *Config) { c.KeySet = mirror.JWKSURL() })
	wantOutcome(t, p, "[op.jwkset_path]")
	wantProblem(t, p, "current keys")
	mirror.SetDown(true)
	p.refresh(t.Context())
	wantProblem(t, p, "[op.jwkset_path]: HTTP status 503")
	mirror.Set(behavior{Handlers: handlers{"/keys": responds(200, string(op.JWKS()))}})
	p.refresh(t.Context())
	wantProblem(t, p, "")
	wantOutcome(t, p, "")
}

func TestThePromptForAnotherAccountIsOneThatTheProviderKnows(t *testing.T) {
	op := testissuer.NewProvider(t)
	for _, c := range []struct {
		metadata
		want string
	}{
		{metadata{}, "login"},
		{metadata{Prompts: []string{"create"}}, "login"},
		{metadata{Prompts: []string{"none", "login", "select_account"}}, "select_account"},
		{metadata{Issuer: "https://accounts.google.com"}, "select_account"},
	} {
		p := clientOf(t, op, nil)
		p.latest.Store(&discovery{metadata: &c.metadata})
		_, address, err := p.Begin(t.Context(), "https://jeton.example/back", true)
		if got := must(url.Parse(address)).Query().Get("prompt"); got != c.want {
			t.Errorf("%+v: got %q, %v", c.metadata, got, err)
		}
	}
}

func TestASecretInAWrapperGetsAWarningUntilItWorks(t *testing.T) {
	op := testissuer.NewProvider(t)
	for secret, want := range map[string]string{
		`"s3cret"`: "in quotes", `'s3cret'`: "in quotes", "“s3cret”": "in quotes",
		`{"installed":{"client_secret":"s3cret"}}`: "JSON", `[{"secretText":"s3cret"}]`: "JSON",
		"CLIENT_SECRET=s3cret": "NAME=value", `export OIDC_SECRET="s3cret"`: "NAME=value", "rp.client_secret = s3cret": "NAME=value",
		"client_secret: s3cret": "NAME: value",
		"s3cret":                "", "s3cret0=": "", "s3cret==": "", `"s3cret`: "", "{s3cret}": "", "s3cret:x": "", "12345": "", "a+/s3cret=x": "",
	} {
		p := clientOf(t, op, func(c *Config) { c.Secret = func() (token.Secret, error) { return token.SecretFrom(secret), nil } })
		if got := p.Warning(); !strings.Contains(got, want) || want == "" && got != "" || strings.Contains(got, "s3cret") || p.Problem() != "" {
			t.Errorf("%s: got %q, want %q", secret, got, want)
		}
		op.Set(behavior{Secret: secret, IDToken: ann(said{"groups": "ops"})})
		wantOutcome(t, p, "")
		if got := p.Warning(); got != "" {
			t.Errorf("%s works, but: %s", secret, got)
		}
	}

	var log testkit.Log
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	p := clientOf(t, op, func(c *Config) { c.Secret = func() (token.Secret, error) { return token.SecretFrom("A=s3cret"), nil } })
	go p.Watch(ctx, slog.New(slog.NewTextHandler(&log, nil)))
	testkit.Eventually(t, "the node warns", func() bool { return strings.Contains(log.String(), "NAME=value") })
	if strings.Contains(log.String(), "s3cret") {
		t.Error(log.String())
	}
}
