package gateway

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"jeton/internal/text/lazyregexp"
)

// object names something in Kubernetes.
type object struct{ Name, Namespace string }

var (
	serviceHost = lazyregexp.New(`^([a-z][a-z0-9-]*)(?:\.([a-z0-9-]+)\.svc(?:\..*)?)?$`)
	objectName  = lazyregexp.New(`^[a-z0-9-]{1,63}/[a-z0-9.-]{1,253}$`)
	routeHost   = lazyregexp.New(`^([a-z0-9]([a-z0-9-]*[a-z0-9])?(\.|$))*$`)
)

// Kubernetes returns the Service at this address. It has no name if the address is outside of Kubernetes.
func (a address) Kubernetes() object {
	if m := serviceHost.FindStringSubmatch(a.Host); m != nil && !a.isLoopback() {
		return object{m[1], cmp.Or(m[2], "default")}
	}
	return object{Namespace: "default"}
}

// Jeton returns the Service in front of the nodes, or the chart's default if their addresses name none.
func (v values) Jeton() object {
	if service := v.Nodes[0].Kubernetes(); service.Name != "" {
		return service
	}
	return object{"jeton", "jeton"}
}

// CAConfigMap returns the name of the chart's ConfigMap with the CA, for its main Service and for its headless one.
func (v values) CAConfigMap() string { return strings.TrimSuffix(v.Jeton().Name, "-nodes") + "-ca" }

// RouteName is readable, and its digest sets shop/a-b apart from shop-a/b.
func (s site) RouteName() string {
	name := s.ServiceName()
	return strings.ReplaceAll(fmt.Sprintf("%.40s_%.8s", identifier("jeton "+name), digest(name+" "+s.Host)), "_", "-")
}

func refuseForIngress(v values) error {
	switch {
	case v.Require == nil:
		return errors.New("--services is not available for ingress-nginx, which is retired: choose gateway-api, or give --require service=NAMESPACE/NAME")
	case v.Public != "" || v.Preflight:
		return errors.New("--public and --cors-preflight are not available for ingress-nginx, which would pass on a forged Remote-User where it checks no token")
	case !v.Bearer:
		return errors.New("ingress-nginx would pass on a token that a caller repeats in Authorization: add --token-header Authorization, " +
			"or give --require service=NAMESPACE/NAME for a service with token_header")
	case v.Listen != address{Port: 80}:
		return errors.New("--listen and --certificate are not available for ingress-nginx: the controller has the ports, and the Ingress names its certificate under tls")
	case v.TrustedProxies != nil:
		return errors.New("--trusted-proxies is not available for ingress-nginx: set use-forwarded-headers and proxy-real-ip-cidr in the controller's ConfigMap")
	case v.Upstreams[0].TLS:
		return errors.New("--upstream must be http for ingress-nginx, which does not verify the service's certificate")
	case len(v.ID) > 63:
		return errors.New("--host is too long for the name of a Kubernetes object")
	}
	return refuseOtherKeyHeader(v)
}

func refuseForGatewayAPI(v values) error {
	switch {
	case !v.Services || v.Require.Has(ParamChallenge):
		return errors.New("gateway-api can state only the name of a service: give --services PATTERN, or --require service=NAMESPACE/NAME alone")
	case v.Preflight || v.GRPC || v.Timeout != 0 || v.Listen.TLS || v.Listen.Host != "":
		return errors.New("--cors-preflight, --grpc, --idle-timeout, --certificate and an address in --listen are not available for gateway-api: set them in the Gateway or the Service")
	case v.TrustedProxies != nil:
		return errors.New("--trusted-proxies is not available for gateway-api, which has no such setting: use that of the Gateway's implementation")
	}
	return refuseOtherKeyHeader(v)
}

func refuseRoute(s site) error {
	switch {
	case s.Upstream.TLS:
		return errors.New("gateway-api needs an http upstream; add a BackendTLSPolicy if the Service uses TLS")
	case !routeHost.MatchString(s.Host) || address{Host: s.Host}.isIP():
		return errors.New("gateway-api needs a DNS name as the host, without underscores")
	}
	return nil
}

func routeNotes(v values) []string {
	jeton := v.Jeton()
	return []string{fmt.Sprintf("The routes attach to the Gateway %s/%s, and ask the Service %s/%s. Name others with --parent and --node https://NAME.NAMESPACE.svc:9200.",
		v.Parent.Namespace, v.Parent.Name, jeton.Namespace, jeton.Name)}
}
