package gateway

import (
	"cmp"
	"errors"
	"net/netip"
	"regexp"
)

// kind is a gateway. Its template is templates/NAME.tmpl, and its script, if it needs one,
// templates/NAME.lua.
type kind struct {
	name  string
	dir   string   // has the CA file and the script by default
	steps []string // what the operator does with the configuration
	// reload is the command that makes the gateway read its configuration and the CA again.
	reload       string
	whenToReload string // if the gateway notices some changes by itself
	// refuse returns why the gateway cannot do what the values ask for, or nil.
	refuse func(values) error
}

var kinds = []kind{
	{name: "nginx", dir: "/etc/nginx", reload: "nginx -s reload", steps: []string{
		"Save this as /etc/nginx/conf.d/jeton.conf. If another site has the same port, give --host or remove that site.",
	}},
	{name: "haproxy", dir: "/etc/haproxy", reload: "systemctl reload haproxy", steps: []string{
		"Save this as /etc/haproxy/haproxy.cfg, and add your user, chroot and log lines to its global section.",
	}},
	{name: "caddy", dir: "/etc/caddy", reload: "caddy reload --force --config /etc/caddy/Caddyfile", steps: []string{
		"Save this as /etc/caddy/Caddyfile.",
	}},
	{name: "apache", dir: "/etc/apache2", reload: "apachectl graceful", refuse: refuseForApache, steps: []string{
		"Save this as /etc/apache2/sites-enabled/jeton.conf. If another site has the same port, give --host or remove that site.",
		"Install what it needs: apt install lua-socket lua-sec && a2enmod lua proxy_http setenvif ssl",
	}},
	{name: "traefik", dir: "/etc/traefik", reload: "systemctl restart traefik", refuse: refuseForTraefik, steps: []string{
		"Save this as /etc/traefik/traefik.yml. It is both the static and the dynamic configuration, for Traefik 3.7.",
	}},
	{name: "envoy", dir: "/etc/envoy", reload: "systemctl restart envoy", steps: []string{
		"Save this as /etc/envoy/envoy.yaml.",
	}},
	{name: "ingress-nginx", dir: "/etc/jeton", refuse: refuseForIngress, steps: []string{
		"Merge the first ConfigMap into the controller's own, and apply the rest with kubectl. The gateway's files are those in the controller's pods.",
	}, reload: "kubectl -n ingress-nginx rollout restart deployment/ingress-nginx-controller", whenToReload: "The controller loads what you apply, but a changed CA needs a restart"},
}

func refuseForApache(v values) error {
	if v.GRPC {
		return errors.New("--grpc is not available for apache: choose nginx, haproxy, caddy or envoy")
	}
	return nil
}

func refuseForTraefik(v values) error {
	if v.TokenHeader != "" {
		return errors.New("--token-header is not available for traefik, which cannot move a header's value without a plugin")
	}
	return nil
}

func refuseForIngress(v values) error {
	switch {
	case v.Public != "" || v.Preflight:
		return errors.New("--public and --cors-preflight are not available for ingress-nginx, which would pass on a forged Remote-User where it checks no token")
	case v.Listen != address{Port: 80}:
		return errors.New("--listen and --certificate are not available for ingress-nginx: the controller has the ports, and the Ingress names its certificate under tls")
	case v.Service.TLS:
		return errors.New("--service must be http for ingress-nginx, which does not verify the service's certificate")
	case len(v.ID) > 63:
		return errors.New("--host is too long for the name of a Kubernetes object")
	}
	return nil
}

// warning returns what will keep a valid configuration from working, or "".
func (k kind) warning(v values) string {
	ip, _ := netip.ParseAddr(v.Service.Host)
	if k.name == "ingress-nginx" && (ip.IsLoopback() || v.Service.Host == "localhost") {
		return "warning: the controller cannot reach a service on loopback; give --service http://NAME.NAMESPACE.svc:PORT"
	}
	return ""
}

// kubernetesService has no name if the service is outside of Kubernetes.
type kubernetesService struct{ Name, Namespace string }

var serviceHost = regexp.MustCompile(`^([a-z][a-z0-9-]*)(?:\.([a-z0-9-]+)\.svc(?:\..*)?)?$`)

func inKubernetes(a address) kubernetesService {
	if m := serviceHost.FindStringSubmatch(a.Host); m != nil {
		return kubernetesService{m[1], cmp.Or(m[2], "default")}
	}
	return kubernetesService{Namespace: "default"}
}
