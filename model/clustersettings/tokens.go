package clustersettings

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

const (
	maxText      = 1024 // bytes of a text, or of an element of a list
	maxListItems = 1000
)

// check refuses a text, or an element of a list. Such values appear in headers and in gateways'
// configurations, so they have only the characters of a URI.
func (s row) check(text string) error {
	if len(text) > maxText {
		return fmt.Errorf("failed to parse a value of %d bytes for setting [%s], must have at most %d", len(text), s.name, maxText)
	}
	if strings.ContainsFunc(text, func(c rune) bool { return c <= ' ' || c > '~' || strings.ContainsRune("\"<>\\^`{|}", c) }) {
		return s.refuse(fmt.Sprintf("%+q", text), "written with the characters of a URI, without spaces")
	}
	if must := s.invalid(text); must != "" {
		return s.refuse(text, must)
	}
	return nil
}

// parseList drops empty and repeated elements.
func (s row) parseList(text string) (value, error) {
	if strings.Count(text, ",") >= maxListItems {
		return value{}, fmt.Errorf("failed to parse the value for setting [%s], must have at most %d elements", s.name, maxListItems)
	}
	list := []string{}
	for element := range strings.SplitSeq(text, ",") {
		if element = strings.TrimSpace(element); element == "" || slices.Contains(list, element) {
			continue
		}
		if err := s.check(element); err != nil {
			return value{}, err
		}
		list = append(list, element)
	}
	return value{list: &list}, nil
}

// invalidIssuer follows RFC 8414, but allows http on loopback. Issuers are compared as strings, so
// a final slash would be a second name for the same cluster.
func invalidIssuer(text string) string {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Hostname() == "" || !strings.HasPrefix(text, "https://") && (!strings.HasPrefix(text, "http://") || !loopback(u.Hostname())):
		return "an https URL such as [https://jeton.example], or an http URL on loopback"
	case u.User != nil || strings.ContainsAny(text, "?#"):
		return "a URL without a user, a query or a fragment"
	case strings.HasSuffix(text, "/"):
		return "a URL without a final slash"
	}
	return ""
}

func loopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && address.IsLoopback()
}

// invalidAudience allows the URIs of RFC 8707, and the logical names of RFC 8693.
func invalidAudience(text string) string {
	if _, err := url.Parse(text); err != nil || strings.Contains(text, "#") {
		return "a URI without a fragment such as [https://api.example], or a name"
	}
	return ""
}

// ChangesTokens reports whether the change sets or resets one of fsm.TokenSettings.
func (c Change) ChangesTokens() bool {
	return c.Issuer != nil || c.Audiences != nil || c.MaxLifetime != nil
}

// IsOfTokens reports whether the setting is one of fsm.TokenSettings.
func IsOfTokens(name string) bool {
	reset, _, _ := Parse(map[string]*string{name: nil}) // a reset has no value that could be wrong
	return reset.ChangesTokens()
}

// WithoutTokenResets leaves out the resets of fsm.TokenSettings. They need a further privilege,
// without which resetting "*" must still work.
func (c Change) WithoutTokenResets() Change {
	if c.Issuer != nil && *c.Issuer == "" {
		c.Issuer = nil
	}
	if c.Audiences != nil && len(*c.Audiences) == 0 {
		c.Audiences = nil
	}
	if c.MaxLifetime != nil && *c.MaxLifetime == 0 {
		c.MaxLifetime = nil
	}
	return c
}
