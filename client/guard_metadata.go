package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// metadataPath is where RFC 9728 puts the metadata of a resource. The resource's own path follows it.
const metadataPath = "/.well-known/oauth-protected-resource"

// resource returns the service's url, split before its path, and the issuer of its tokens. The origin is
// empty if the service has no url. Nothing comes from a request, because a client sends its secret to the
// issuer that it finds.
func (g *Guard) resource() (origin, path, issuer string) {
	g.mu.Lock()
	t := g.state.terms
	g.mu.Unlock()
	if t == nil || t.URL == "" {
		return "", "", ""
	}
	u, err := url.Parse(t.URL)
	if err != nil {
		return "", "", ""
	}
	if u.Path != "/" { // RFC 9728 drops the slash that follows a host
		path = u.Path
	}
	return u.Scheme + "://" + u.Host, path, t.Issuer
}

// serveMetadata responds to a request for the service's metadata, and reports whether r is one.
func (g *Guard) serveMetadata(w http.ResponseWriter, r *http.Request) bool {
	asked, wellKnown := strings.CutPrefix(r.URL.Path, metadataPath)
	if !wellKnown || r.Method != http.MethodGet && r.Method != http.MethodHead {
		return false
	}
	origin, path, issuer := g.resource()
	if origin == "" || strings.TrimSuffix(asked, "/") != strings.TrimSuffix(path, "/") {
		return false
	}
	// Clients compare the resource exactly, so it has a final slash if the request has one.
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(struct {
		Resource string   `json:"resource"`
		Issuers  []string `json:"authorization_servers"`
		Methods  []string `json:"bearer_methods_supported"`
	}{origin + asked, []string{issuer}, []string{"header"}})
	return true
}

// nameMetadata adds the address of the service's metadata to the Bearer challenge of a node's 401.
func (g *Guard) nameMetadata(err error) {
	var e *Error
	origin, path, _ := g.resource()
	if origin == "" || !errors.As(err, &e) || e.Status != http.StatusUnauthorized {
		return
	}
	challenges := e.Response.Header["Www-Authenticate"]
	for i, challenge := range challenges {
		if strings.HasPrefix(challenge, "Bearer ") {
			challenges[i] += fmt.Sprintf(", resource_metadata=%q", origin+metadataPath+path)
		}
	}
}
