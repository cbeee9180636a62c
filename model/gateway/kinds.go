package gateway

import (
	"errors"
	"slices"
	"strings"
)

// kind is a gateway. Its template is templates/NAME.tmpl, and its script, if it needs one,
// templates/NAME.lua.
type kind struct {
	name  string
	dir   string   // has the CA file, the certificate and the script by default
	steps []string // what the operator does with the configuration
	// kubernetes is set for manifests. Their controller runs in a pod of its own, and has the listeners.
	kubernetes bool
	// notes returns what else the operator must know about this configuration.
	notes func(values) []string
	// reload is the command that makes the gateway read its configuration and the CA again.
	reload       string
	whenToReload string // if the gateway notices some changes by itself
	// refuse returns why the gateway cannot do what the values ask for, or nil.
	refuse func(values) error
}

// GatewayAPI names the manifests for Kubernetes' Gateway API.
const GatewayAPI = "gateway-api"

var kinds = []kind{
	{name: "nginx", dir: "/etc/nginx", reload: "nginx -s reload", notes: nginxNotes, steps: []string{
		"Save this as /etc/nginx/conf.d/jeton.conf. If another site has the same port, give --host or remove that site.",
	}},
	{name: "haproxy", dir: "/etc/haproxy", reload: "systemctl reload haproxy", notes: resolvesOnce, steps: []string{
		"Save this as /etc/haproxy/haproxy.cfg, and add your user, chroot and log lines to its global section.",
	}},
	{name: "caddy", dir: "/etc/caddy", reload: "caddy reload --force --config /etc/caddy/Caddyfile", notes: neverCuts, steps: []string{
		"Save this as /etc/caddy/Caddyfile.",
	}},
	{name: "apache", dir: "/etc/apache2", reload: "apachectl graceful", refuse: refuseForApache, steps: []string{
		"Save this as /etc/apache2/sites-enabled/jeton.conf. If another site has the same port, give --host or remove that site.",
		"Install what it needs: apt install lua-socket lua-sec && a2enmod headers lua proxy_http setenvif ssl",
	}},
	{name: "traefik", dir: "/etc/traefik", reload: "systemctl restart traefik", refuse: refuseForTraefik, notes: neverCuts, steps: []string{
		"Save this as /etc/traefik/traefik.yml. It is both the static and the dynamic configuration, for Traefik 3.7.",
	}},
	{name: "envoy", dir: "/etc/envoy", reload: "systemctl restart envoy", refuse: refuseOtherKeyHeader, steps: []string{
		"Save this as /etc/envoy/envoy.yaml.",
	}},
	{name: "ingress-nginx", dir: "/etc/jeton", kubernetes: true, refuse: refuseForIngress, steps: []string{
		"Merge the first ConfigMap into the controller's own, and apply the rest with kubectl. The gateway's files are those in the controller's pods.",
	}, reload: "kubectl -n ingress-nginx rollout restart deployment/ingress-nginx-controller", whenToReload: "The controller loads what you apply, but a changed CA needs a restart"},
	{name: GatewayAPI, kubernetes: true, refuse: refuseForGatewayAPI, notes: routeNotes, steps: []string{
		"Save this as routes.yaml. It needs the Gateway API's experimental channel, 1.4 or newer, and a gateway that supports the filter ExternalAuth.",
	}, reload: "kubectl apply -f routes.yaml", whenToReload: "Apply it, and check that a request without a token gets a 401"},
}

// refuseSite returns why the gateway cannot serve the site, or nil.
func (k kind) refuseSite(s site) error {
	if k.kubernetes && s.Upstream.isLoopback() {
		return errors.New("the controller cannot reach a service on loopback; replace " + s.Upstream.URL() + " by http://NAME.NAMESPACE.svc:PORT")
	}
	if k.name == GatewayAPI {
		return refuseRoute(s)
	}
	return nil
}

func refuseForApache(v values) error {
	if v.GRPC {
		return errors.New("--grpc is not available for apache: choose nginx, haproxy, caddy or envoy")
	}
	return nil
}

func refuseForTraefik(v values) error {
	if v.TokenHeader != "" && !v.Services {
		return errors.New("--token-header is not available for traefik, which cannot move a header's value without a plugin; a service takes X-API-Key without it")
	}
	return refuseOtherKeyHeader(v)
}

// refuseOtherKeyHeader is for gateways that cannot rename a header of Jeton's response.
func refuseOtherKeyHeader(v values) error {
	if v.Services && !strings.EqualFold(v.TokenHeader, keyHeader) {
		return errors.New("--token-header must be X-API-Key for a service behind this gateway: for another header, set token_header in the record of the service")
	}
	return nil
}

func resolvesOnce(v values) []string {
	if slices.ContainsFunc(v.Nodes, address.isName) || slices.ContainsFunc(v.Upstreams, upstream.resolvedOnce) {
		return []string{"The gateway resolves names only when it loads this file. Reload it when the address of a node or an upstream changes."}
	}
	return nil
}

func (u upstream) resolvedOnce() bool { return u.isName() && u.Lookup == "" }

func nginxNotes(v values) []string {
	notes := resolvesOnce(v)
	if slices.ContainsFunc(v.Upstreams, func(u upstream) bool { return u.Lookup != "" }) {
		notes = append(notes, "nginx asks "+strings.Join(v.Resolvers, ", ")+
			" for the addresses of upstreams while it runs. If the gateway has other DNS servers, name them with --resolver.")
	}
	if v.Resolvers == nil && slices.ContainsFunc(v.Upstreams, upstream.resolvedOnce) {
		notes = append(notes, "If an upstream's name is unknown, nginx refuses all its sites. To prevent that, name a DNS server with --resolver.")
	}
	return notes
}

func neverCuts(v values) []string {
	if v.Timeout != 0 {
		return []string{"--idle-timeout has no effect, because this gateway waits for a quiet service without a limit."}
	}
	return nil
}
