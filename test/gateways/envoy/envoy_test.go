// Package envoy checks the configuration for Envoy against Envoy's own types and their rules. It
// is a module of its own, because these types take minutes to compile.
package envoy

import (
	"encoding/json"
	"net/netip"
	"testing"

	bootstrap "github.com/envoyproxy/go-control-plane/envoy/config/bootstrap/v3"
	authz "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/ext_authz/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/router/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	tls "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"go.yaml.in/yaml/v3"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"jeton/model/gateway"
)

func TestEnvoyAcceptsTheConfiguration(t *testing.T) {
	for name, o := range map[string]gateway.Options{
		"plain":        {Service: "http://127.0.0.1:8080"},
		"gRPC":         {Service: "https://shop.example", GRPC: true, Listen: "[::]:8443", Hosts: []string{"api.example", "www.example"}, Certificate: "/etc/envoy/api.pem"},
		"both headers": {Service: "http://127.0.0.1:8080", TokenHeader: "X-API-Key", Bearer: true},
		"services": {Pattern: "*/*", Preflight: true, Services: []gateway.Service{
			{Name: "shop/web", URL: "https://shop.example", Upstream: "http://127.0.0.1:8080"},
			{Name: "shop/orders", URL: "https://shop.example/orders", Upstream: "https://orders.internal"},
			{Name: "shop/stock", URL: "http://stock.example", Upstream: "http://127.0.0.1:8080"},
		}},
		"behind a load balancer": {Pattern: "*/*", Listen: "8000", Preflight: true, TrustedProxies: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}, Services: []gateway.Service{
			{Name: "shop/git", URL: "https://git.example", Upstream: "http://127.0.0.1:8080", TokenHeader: "Private-Token"},
		}},
		"WebSocket": {Service: "http://[::1]:8080", WebSocket: true, Public: []string{"/docs", "/robots.txt"}, Preflight: true, TokenHeader: "X-API-Key"},
	} {
		t.Run(name, func(t *testing.T) {
			o.Nodes = []string{"https://node0.example:9200", "https://node1.example:9200"}
			requirement := "%ROUTE_NAME%"
			if o.Pattern == "" {
				// Envoy reads a single percent sign as the start of a variable.
				o.Require, requirement = []string{`role=a "b"`}, "role=a%%20%%22b%%22"
			}
			var check *authz.ExtAuthz
			var toNodes *tls.UpstreamTlsContext
			// Range also visits what is packed into typed_config, which ValidateAll does not.
			err := protorange.Range(load(t, o).ProtoReflect(), func(path protopath.Values) error {
				m, ok := path.Index(-1).Value.Interface().(protoreflect.Message)
				if !ok {
					return nil
				}
				switch m := m.Interface().(type) {
				case *authz.ExtAuthz:
					check = m
				case *tls.UpstreamTlsContext:
					if m.GetSni() == gateway.SharedName {
						toNodes = m
					}
				}
				if m, ok := m.Interface().(interface{ ValidateAll() error }); ok {
					return m.ValidateAll()
				}
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
			if check.GetFailureModeAllow() || check.GetStatusOnError().GetCode() != 503 {
				t.Errorf("if no node decides, callers get %v", check.GetStatusOnError())
			}
			if retry := check.GetHttpService().GetRetryPolicy(); retry.GetRetryOn() != "5xx" || retry.GetNumRetries().GetValue() < 2 {
				t.Errorf("the retry policy is %v", retry)
			}
			if got := check.GetHttpService().GetAuthorizationRequest().GetHeadersToAdd()[0].GetValue(); got != requirement {
				t.Errorf("the requirement is %s", got)
			}
			trust := toNodes.GetCommonTlsContext().GetValidationContext()
			if names := trust.GetMatchTypedSubjectAltNames(); trust.GetTrustedCa().GetFilename() != "/etc/envoy/jeton-ca.crt" || len(names) != 1 || names[0].GetMatcher().GetExact() != gateway.SharedName {
				t.Errorf("the nodes are verified by %v", trust)
			}
		})
	}
}

// load fails for unknown fields, as Envoy does.
func load(t *testing.T, o gateway.Options) *bootstrap.Bootstrap {
	t.Helper()
	o.AllowPlainHTTP = true
	config, err := gateway.Generate("envoy", o)
	if err != nil {
		t.Fatal(err)
	}
	var tree map[string]any
	if err := yaml.Unmarshal([]byte(config.Text), &tree); err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(tree)
	if err != nil {
		t.Fatal(err)
	}
	var b bootstrap.Bootstrap
	if err := protojson.Unmarshal(text, &b); err != nil {
		t.Fatal(err)
	}
	return &b
}
