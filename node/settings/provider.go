package settings

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"jeton/auth/oidc"
	"jeton/internal/system/localfile"
	"jeton/internal/text/lazyregexp"
	"jeton/model/token"
)

// providerPrefix is followed by a name that the operator chooses, for which the table has anyProvider.
const (
	providerPrefix = "xpack.security.authc.realms.oidc."
	anyProvider    = "NAME"
)

// provider has the settings of the OpenID Connect provider. Without one, its Name is empty.
type provider struct {
	oidc.Config
	secretFile                           string
	trustEmail, userinfo, userinfoGroups *bool
}

func (p *provider) setting(key string) string {
	return providerPrefix + cmp.Or(p.Name, anyProvider) + "." + key
}

// table has no defaults, because a node need not have a provider. complete adds them.
func (p *provider) table() []setting {
	return []setting{
		{p.setting("op.issuer"), "", issuerFormat(&p.Issuer)},
		{p.setting("op.jwkset_path"), "", keySetFormat(&p.KeySet)},
		{p.setting("op.userinfo"), "", boolFormat(&p.userinfo)},
		{p.setting("rp.client_id"), "", nameFormat(&p.ClientID)},
		{p.setting("rp.client_secret_file"), "", pathFormat(&p.secretFile)},
		{p.setting("rp.client_auth_method"), "", choiceFormat(&p.AuthMethod, "client_secret_basic", "client_secret_post")},
		{p.setting("rp.requested_scopes"), "", scopesFormat(&p.Scopes)},
		{p.setting("claims.principal"), "", nameFormat(&p.NameClaim)},
		{p.setting("claims.groups"), "", nameFormat(&p.GroupClaim)},
		{p.setting("claims.groups_delimiter"), "", choiceFormat(&p.GroupDelimiter, "comma", "space", "semicolon")},
		{p.setting("claims.userinfo_groups"), "", boolFormat(&p.userinfoGroups)},
		{p.setting("claims.trust_email"), "", boolFormat(&p.trustEmail)},
		{p.setting("ssl.certificate_authorities"), "", pathsFormat(&p.CAFiles)},
	}
}

func issuerFormat(field *string) format {
	const allowed = "an https URL, as in the [issuer] of the provider's discovery document; if it ends in /.well-known/openid-configuration, remove that"
	return into(field, allowed, func(text string) (string, bool) {
		return text, oidc.IsHTTPS(text) && !strings.Contains(text, "?") && !strings.Contains(text, "/.well-known/")
	})
}

func keySetFormat(field *string) format {
	return into(field, "an https URL, or the path of a file", func(text string) (string, bool) {
		return text, oidc.IsHTTPS(text) || !strings.Contains(text, "://") && pathFormat(new(string)).parse(text)
	})
}

func scopesFormat(field *[]string) format {
	return listFormat(field, "a list of scopes, such as openid,profile,email", func(text string) ([]string, bool) {
		scopes := strings.Fields(strings.ReplaceAll(text, ",", " "))
		return scopes, len(scopes) > 0 && !strings.ContainsAny(text, `[]"`)
	})
}

// complete checks the settings of a provider, and adds the defaults.
func (p *provider) complete(configDir string) error {
	if p.Name == "" {
		return nil
	}
	if p.Issuer == "" || p.ClientID == "" || p.secretFile == "" {
		return fmt.Errorf("the provider [%s] needs the settings [%s], [%s] and [%s]: set all three",
			p.Name, p.setting("op.issuer"), p.setting("rp.client_id"), p.setting("rp.client_secret_file"))
	}
	if p.Scopes == nil {
		p.Scopes = []string{"openid", "profile", "email"}
	}
	p.GroupClaim = cmp.Or(p.GroupClaim, "groups")
	p.TrustEmail = p.trustEmail != nil && *p.trustEmail
	p.UserinfoGroups = p.userinfoGroups != nil && *p.userinfoGroups
	p.Userinfo = p.userinfo == nil || *p.userinfo
	p.secretFile = relativeTo(configDir, p.secretFile)
	if !oidc.IsHTTPS(p.KeySet) {
		p.KeySet = relativeTo(configDir, p.KeySet)
	}
	for i, path := range p.CAFiles {
		p.CAFiles[i] = relativeTo(configDir, path)
	}
	return nil
}

// Provider returns the settings of the OpenID Connect provider, if there is one.
func (s Settings) Provider() (cfg oidc.Config, ok bool) {
	cfg = s.provider.Config
	cfg.Secret = s.provider.readSecret
	return cfg, cfg.Name != ""
}

func (p provider) readSecret() (token.Secret, error) {
	var secret string
	data, err := ReadSecretFile(p.secretFile)
	if err == nil {
		secret, err = localfile.Secret(data)
	}
	secret = strings.TrimSpace(secret)
	if doubt := localfile.Doubt(secret); err == nil && (secret == "" || doubt != "") {
		err = fmt.Errorf("the secret in %s %s", p.secretFile, cmp.Or(oidc.SecretForm(secret), doubt, "is empty"))
	}
	if err != nil {
		return token.Secret{}, fmt.Errorf("setting [%s]: %w", p.setting("rp.client_secret_file"), err)
	}
	return token.SecretFrom(secret), nil
}

var providerSetting = lazyregexp.New(`^` + regexp.QuoteMeta(providerPrefix) + `([\w-]{1,64})(\.|$)`)

// providerIn returns the name of the provider that a setting belongs to, or "".
func providerIn(setting string) string {
	if match := providerSetting.FindStringSubmatch(setting); match != nil {
		return match[1]
	}
	return ""
}

// namesLike is allNames, with the provider's name that the setting has.
func namesLike(setting string) (names []string) {
	s := Settings{provider: provider{Config: oidc.Config{Name: providerIn(setting)}}}
	for _, row := range s.table() {
		names = append(names, row.name)
	}
	return names
}

// providerSettingOf returns the setting of a provider that a variable sets, or "". A variable's
// name cannot show case or dashes, so the provider is spelled as in the other sources, if they have it.
func providerSettingOf(variable string, others []source) string {
	rest, ok := strings.CutPrefix(variable, variableOf(providerPrefix))
	if !ok {
		return ""
	}
	var candidates []string
	for _, s := range others {
		candidates = slices.AppendSeq(candidates, maps.Keys(s.values))
	}
	for i, r := range rest {
		if r == '_' {
			candidates = append(candidates, providerPrefix+strings.ToLower(rest[:i]))
		}
	}
	for _, candidate := range candidates {
		for _, name := range namesLike(candidate) {
			if variableOf(name) == variable {
				return name
			}
		}
	}
	return ""
}

// providerName returns the name of the one provider that has settings, or "".
func (all *sources) providerName() (string, error) {
	first := ""
	for _, name := range slices.Sorted(maps.Keys(all.values)) {
		switch {
		case providerIn(name) == "":
		case first == "":
			first = name
		case providerIn(name) != providerIn(first):
			return "", fmt.Errorf("settings [%s] in %s and [%s] in %s belong to two providers, but a node can have only one: use one name",
				first, all.origin[first], name, all.origin[name])
		}
	}
	return providerIn(first), nil
}
