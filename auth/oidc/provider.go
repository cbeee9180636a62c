// Package oidc is a node's client of the OpenID Connect provider at which people sign in.
//
// It uses the code flow with PKCE, and returns what the provider says about a person. It keeps none
// of the provider's tokens, and nothing about a sign-in that is under way. Its errors are meant for
// the person who signs in, and for the administrator to whom that person shows them.
package oidc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"jeton/internal/system/machine"
	"jeton/internal/system/sockets"
	"jeton/model/person"
	"jeton/model/token"
	"jeton/model/workload"
)

// CallbackPath follows oauth.issuer in the one redirect address that the provider must know.
const CallbackPath = "/_jeton/login/callback"

// Config has the settings of the provider.
type Config struct {
	Name     string
	Issuer   string
	ClientID string
	// Secret is called for each sign-in, so that the secret can be replaced while the node runs.
	Secret     func() (token.Secret, error)
	AuthMethod string // client_secret_basic, client_secret_post, or "" to choose by discovery
	Scopes     []string
	NameClaim  string // "" is the first of nameClaims that a person has
	GroupClaim string
	// GroupDelimiter splits a groups claim that is one string: comma, space or semicolon. With "", that string is one group.
	GroupDelimiter string
	UserinfoGroups bool // the groups of userinfo give roles even if the ID token has groups too
	TrustEmail     bool // addresses count as verified
	Userinfo       bool
	CAFiles        []string // none: the system's
	KeySet         string   // an https URL or a file that replaces the discovery document's jwks_uri
	Machine        machine.Machine
}

// Described returns the settings that say how to read the people whom the cluster remembers.
func (c Config) Described() person.Provider {
	return person.Provider{Name: c.Name, Issuer: c.Issuer, ClientID: c.ClientID, GroupClaim: c.GroupClaim, TrustEmail: c.TrustEmail}
}

// Provider is safe for concurrent use.
type Provider struct {
	cfg       Config
	latest    atomic.Pointer[discovery]
	flight    singleflight.Group
	exchanges *sockets.Limiter
	refused   atomic.Pointer[token.Secret]   // the client's secret, if the provider has refused it since it last gave tokens
	accepted  atomic.Pointer[token.Secret]   // the client secret for which the provider last gave tokens
	outdated  atomic.Pointer[[]workload.Key] // the keys of op.jwkset_path, if none of them signed the latest JWT
}

// New does not contact the provider, so a provider that is down never keeps a node from starting.
func New(cfg Config) *Provider {
	p := &Provider{cfg: cfg, exchanges: sockets.NewLimiter(maxExchanges)}
	p.latest.Store(&discovery{})
	return p
}

// Name returns the provider's name in the settings.
func (p *Provider) Name() string { return p.cfg.Name }

// metadata is the provider's discovery document.
type metadata struct {
	Issuer        string   `json:"issuer"`
	Authorization string   `json:"authorization_endpoint"`
	Token         string   `json:"token_endpoint"`
	Userinfo      string   `json:"userinfo_endpoint"`
	Keys          string   `json:"jwks_uri"`
	AuthMethods   []string `json:"token_endpoint_auth_methods_supported"`
	Prompts       []string `json:"prompt_values_supported"`
	NamesItself   bool     `json:"authorization_response_iss_parameter_supported"` // RFC 9207
}

// discovery is the result of the latest attempt to read the discovery document.
type discovery struct {
	at       time.Time
	err      error
	metadata *metadata      // from the latest attempt that succeeded
	keys     []workload.Key // only if op.jwkset_path is a URL
}

const (
	// The intervals at which Watch reads the discovery document, after a success and after a failure.
	watchInterval, watchRetry = 30 * time.Second, 5 * time.Second
	// minRetry limits how often strangers can make a node ask for the document.
	minRetry = time.Second
)

// Watch reads the discovery document regularly until ctx ends, and logs when Problem or Warning changes.
func (p *Provider) Watch(ctx context.Context, log *slog.Logger) {
	for logged, warned := "", ""; ; {
		interval := watchInterval
		if p.refresh(ctx).err != nil {
			interval = watchRetry
		}
		switch problem := p.Problem(); problem {
		case logged:
		case "":
			logged = ""
			log.Info("people can sign in through the provider again", "provider", p.cfg.Name)
		default:
			logged = problem
			log.Warn("people cannot sign in through the provider", "provider", p.cfg.Name, "error", problem)
		}
		warning := p.Warning()
		if warning != "" && warning != warned {
			log.Warn("the client secret may be wrong", "provider", p.cfg.Name, "reason", warning)
		}
		warned = warning
		select {
		case <-ctx.Done():
			return
		case <-time.After(interval):
		}
	}
}

// Problem says why this node cannot use the provider, or returns "". It does not wait for the provider.
func (p *Provider) Problem() string {
	if err := p.latest.Load().err; err != nil {
		return err.Error()
	}
	if err := p.keySetProblem(); err != nil {
		return err.Error()
	}
	secret, err := p.cfg.Secret()
	if err != nil {
		return err.Error()
	}
	if refused := p.refused.Load(); refused != nil && refused.Reveal() == secret.Reveal() {
		return "the provider has refused the client's id or secret, which may have expired; " + clientAdvice
	}
	return ""
}

// discovered returns the discovery document, and reads it first if the node has never had it.
func (p *Provider) discovered(ctx context.Context) (*metadata, error) {
	d := p.latest.Load()
	if d.metadata == nil && time.Since(d.at) >= minRetry {
		d = p.refresh(ctx)
	}
	if d.metadata == nil {
		return nil, d.err
	}
	return d.metadata, nil
}

// refresh reads the discovery document once for all who ask at the same time.
func (p *Provider) refresh(ctx context.Context) *discovery {
	done := p.flight.DoChan("", func() (any, error) {
		var keys []workload.Key
		m, err := p.discover(context.WithoutCancel(ctx))
		if err != nil {
			m = p.latest.Load().metadata
		} else if IsHTTPS(p.cfg.KeySet) {
			keys, err = p.keys(context.WithoutCancel(ctx), m)
		}
		p.latest.Store(&discovery{at: time.Now(), err: err, metadata: m, keys: keys})
		return nil, nil
	})
	select {
	case <-done:
		return p.latest.Load()
	case <-ctx.Done():
		return &discovery{err: errTimeout}
	}
}

func (p *Provider) discover(ctx context.Context) (*metadata, error) {
	address := DiscoveryURL(p.cfg.Issuer)
	var m metadata
	if err := p.getJSON(ctx, address, &m); err != nil {
		if errors.Is(err, statusError(http.StatusNotFound)) {
			err = fmt.Errorf("%w; check the setting [op.issuer]", err)
		}
		return nil, fmt.Errorf("cannot read the provider's discovery document %s: %w", address, err)
	}
	switch {
	case strings.Contains(m.Issuer, "{tenantid}"):
		return nil, errors.New("the setting [op.issuer] names all tenants of Entra ID: replace common or organizations with your tenant's id")
	case m.Issuer != p.cfg.Issuer:
		return nil, fmt.Errorf("the provider calls itself [%s], but the setting [op.issuer] is [%s]: they must be the same, including a final slash", workload.Excerpt(m.Issuer), p.cfg.Issuer)
	case !IsHTTPS(m.Authorization) || !IsHTTPS(m.Token) || p.cfg.KeySet == "" && !IsHTTPS(m.Keys):
		return nil, fmt.Errorf("%s must have https URLs as [authorization_endpoint], [token_endpoint] and [jwks_uri]", address)
	}
	return &m, nil
}

// IsHTTPS reports whether address is an https URL without credentials or a fragment.
func IsHTTPS(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Scheme == "https" && u.Hostname() != "" && u.User == nil && u.Fragment == ""
}

// Status returns what the node reports about the provider. issuer is the cluster setting oauth.issuer.
func (p *Provider) Status(issuer string) *person.ProviderStatus {
	status := &person.ProviderStatus{Settings: p.settings(), Problem: p.Problem()}
	if issuer != "" {
		status.RedirectURI = issuer + CallbackPath
	}
	return status
}

// settings returns the settings that must be the same at all nodes, by their names. Paths may differ.
func (p *Provider) settings() map[string]string {
	keySet := p.cfg.KeySet
	if p.cfg.keysInFile() {
		keySet = "a file"
	}
	return map[string]string{
		"name":                    p.cfg.Name,
		"op.issuer":               p.cfg.Issuer,
		"op.jwkset_path":          keySet,
		"op.userinfo":             strconv.FormatBool(p.cfg.Userinfo),
		"rp.client_id":            p.cfg.ClientID,
		"rp.client_auth_method":   p.cfg.AuthMethod,
		"rp.requested_scopes":     strings.Join(p.cfg.Scopes, " "),
		"claims.principal":        p.cfg.NameClaim,
		"claims.groups":           p.cfg.GroupClaim,
		"claims.groups_delimiter": p.cfg.GroupDelimiter,
		"claims.userinfo_groups":  strings.TrimPrefix(strconv.FormatBool(p.cfg.UserinfoGroups), "false"), // nodes of 0.9.0 compare it with ""
		"claims.trust_email":      strconv.FormatBool(p.cfg.TrustEmail),
	}
}
