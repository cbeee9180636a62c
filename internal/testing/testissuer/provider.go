package testissuer

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"
)

// The one client that a Provider knows.
const (
	ClientID     = "jeton"
	ClientSecret = "the client's secret+/="
)

// Provider is an issuer at which people sign in, by the code flow with PKCE. It has no pages: its
// authorization endpoint sends every browser back at once, as the person of the current Behavior.
type Provider struct {
	*Issuer

	mu        sync.Mutex
	behavior  Behavior
	codes     map[string]grant
	userinfo  map[string]Claims // by access token
	exchanges int
}

// Behavior says who signs in, and how the provider deviates from the usual. In each map, a nil
// value removes what the provider would send.
type Behavior struct {
	IDToken  Claims // in addition to iss, aud, exp, iat and nonce
	Userinfo Claims // in addition to the ID token's sub
	Metadata Claims // of the discovery document
	Response Claims // the parameters with which the browser is sent back
	Tokens   Claims // of the token endpoint's response
	Secret   string // default ClientSecret
	// Sign makes the ID token. The default is Issuer.Sign.
	Sign func(Claims) string
	// SignUserinfo makes userinfo a JWT, whose claims also have iss and aud.
	SignUserinfo func(Claims) string
	// AccessTokenSize pads the access token to that many bytes.
	AccessTokenSize int
	// MaxHeader makes userinfo refuse a longer Authorization header, as a proxy in front of it would.
	MaxHeader int
	// Handlers replace endpoints, by their paths.
	Handlers map[string]http.HandlerFunc
}

// grant is what a code stands for.
type grant struct {
	request  url.Values
	behavior Behavior
}

// NewProvider starts a provider. It serves its discovery document below every path, for tests that
// give it an issuer with a path.
func NewProvider(t testing.TB) *Provider {
	p := &Provider{Issuer: Offline("", "ES256"), codes: map[string]grant{}, userinfo: map[string]Claims{}}
	p.start(t, http.HandlerFunc(p.route))
	return p
}

// Set replaces the provider's behavior.
func (p *Provider) Set(b Behavior) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.behavior = b
}

// Exchanges returns how many requests the token endpoint has received.
func (p *Provider) Exchanges() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.exchanges
}

func (p *Provider) route(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch path := r.URL.Path; {
	case p.behavior.Handlers[path] != nil:
		p.behavior.Handlers[path](w, r)
	case strings.HasSuffix(path, "/.well-known/openid-configuration") && !strings.Contains(path, "//"):
		p.respond(w, overlay(Claims{
			"issuer": p.URL, "jwks_uri": p.JWKSURL(), "authorization_endpoint": p.URL + "/authorize",
			"token_endpoint": p.URL + "/token", "userinfo_endpoint": p.URL + "/userinfo",
		}, p.behavior.Metadata))
	case path == "/keys":
		p.serve(w, p.JWKS(), 1)
	case path == "/authorize":
		p.authorize(w, r)
	case path == "/token":
		p.exchange(w, r)
	case path == "/userinfo":
		p.describe(w, r)
	default:
		http.NotFound(w, r)
	}
}

func (p *Provider) respond(w http.ResponseWriter, document Claims) {
	p.serve(w, must(json.Marshal(document)), 0)
}

func (p *Provider) describe(w http.ResponseWriter, r *http.Request) {
	header := r.Header.Get("Authorization")
	info := p.userinfo[strings.TrimPrefix(header, "Bearer ")+r.PostFormValue("access_token")]
	switch b := p.behavior; {
	case b.MaxHeader > 0 && len(header) > b.MaxHeader:
		w.WriteHeader(http.StatusRequestHeaderFieldsTooLarge)
	case b.SignUserinfo != nil:
		w.Header().Set("Content-Type", "application/jwt; charset=utf-8")
		_, _ = w.Write([]byte(b.SignUserinfo(overlay(Claims{"iss": p.URL, "aud": ClientID, "sub": info["sub"]}, b.Userinfo)) + "\n"))
	default:
		p.respond(w, info)
	}
}

func (p *Provider) authorize(w http.ResponseWriter, r *http.Request) {
	request, code := r.URL.Query(), rand.Text()
	p.codes[code] = grant{request, p.behavior}
	response := url.Values{}
	for name, value := range overlay(Claims{"code": code, "state": request.Get("state")}, p.behavior.Response) {
		response.Set(name, value.(string))
	}
	http.Redirect(w, r, request.Get("redirect_uri")+"?"+response.Encode(), http.StatusFound)
}

func (p *Provider) exchange(w http.ResponseWriter, r *http.Request) {
	p.exchanges++
	g, known := p.codes[r.PostFormValue("code")]
	delete(p.codes, r.PostFormValue("code"))
	challenge := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
	switch {
	case !p.isClient(r):
		refuse(w, "invalid_client", "")
		return
	case !known, r.PostFormValue("redirect_uri") != g.request.Get("redirect_uri"),
		g.request.Get("code_challenge_method") != "S256", g.request.Get("code_challenge") != base64.RawURLEncoding.EncodeToString(challenge[:]):
		refuse(w, "invalid_grant", "unknown code "+r.PostFormValue("code"))
		return
	}
	now, accessToken := time.Now(), rand.Text()
	accessToken += strings.Repeat("x", max(0, g.behavior.AccessTokenSize-len(accessToken)))
	claims := overlay(Claims{"iss": p.URL, "aud": ClientID, "iat": now.Unix(), "exp": now.Add(time.Hour).Unix(), "nonce": g.request.Get("nonce")}, g.behavior.IDToken)
	p.userinfo[accessToken] = overlay(Claims{"sub": claims["sub"]}, g.behavior.Userinfo)
	sign := g.behavior.Sign
	if sign == nil {
		sign = p.Sign
	}
	p.respond(w, overlay(Claims{"token_type": "Bearer", "access_token": accessToken, "id_token": sign(claims)}, g.behavior.Tokens))
}

// isClient wants the secret in exactly one place: by the first method that the discovery document lists.
func (p *Provider) isClient(r *http.Request) bool {
	secret := p.behavior.Secret
	if secret == "" {
		secret = ClientSecret
	}
	id, password, inHeader := r.BasicAuth()
	if methods, _ := p.behavior.Metadata["token_endpoint_auth_methods_supported"].([]string); len(methods) > 0 && methods[0] == "client_secret_post" {
		return !inHeader && r.PostFormValue("client_id") == ClientID && r.PostFormValue("client_secret") == secret
	}
	return id == ClientID && password == url.QueryEscape(secret) && !r.PostForm.Has("client_secret")
}

func refuse(w http.ResponseWriter, code, description string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusBadRequest)
	_, _ = w.Write(must(json.Marshal(Claims{"error": code, "error_description": description})))
}

func overlay(usual, changes Claims) Claims {
	maps.Copy(usual, changes)
	maps.DeleteFunc(usual, func(_ string, value any) bool { return value == nil })
	return usual
}
