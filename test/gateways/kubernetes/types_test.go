// Package kubernetes checks the manifests for Kubernetes' gateways against these projects' own
// types. It is a module of its own, because the types take minutes to compile.
package kubernetes

import (
	"os"
	"regexp"
	"strings"
	"testing"

	envoygateway "github.com/envoyproxy/gateway/api/v1alpha1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	mesh "istio.io/api/mesh/v1alpha1"
	istio "istio.io/api/security/v1beta1"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	api "sigs.k8s.io/gateway-api/apis/v1"
	beta "sigs.k8s.io/gateway-api/apis/v1beta1"
	"sigs.k8s.io/json"
	"sigs.k8s.io/yaml"

	"jeton/model/gateway"
)

// decode fails for a field that the type lacks, or that is spelled in another case.
func decode[T any](t *testing.T, document string) *T {
	t.Helper()
	text, err := yaml.YAMLToJSONStrict([]byte(document))
	if err != nil {
		t.Fatal(err)
	}
	value := new(T)
	if unknown, err := json.UnmarshalStrict(text, value); err != nil || unknown != nil {
		t.Fatalf("%v %v in\n%s", err, unknown, document)
	}
	return value
}

func kindOf(t *testing.T, document string) string {
	t.Helper()
	var kind meta.TypeMeta
	if err := yaml.Unmarshal([]byte(document), &kind); err != nil {
		t.Fatal(err)
	}
	return kind.APIVersion + " " + kind.Kind
}

func TestTheRoutesHaveTheGatewayAPIsTypes(t *testing.T) {
	config, err := gateway.Generate("gateway-api", gateway.Options{
		Nodes: []string{"https://auth.security.svc:9200"}, Parent: "infra/edge", Pattern: "*/*",
		Services: []gateway.Service{
			{Name: "shop/orders", URL: "https://api.example/orders", Upstream: "http://orders.shop.svc:8080"},
			{Name: "Old_Team/a.b", URL: "http://old.example", Upstream: "http://old.internal.example", TokenHeader: "Private-Token"},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	routes, granted := map[string]*api.HTTPRoute{}, map[string]bool{}
	for document := range strings.SplitSeq(config.Text, "---\n") {
		switch kind := kindOf(t, document); kind {
		case api.GroupVersion.String() + " HTTPRoute":
			route := decode[api.HTTPRoute](t, document)
			routes[route.Spec.Rules[0].Filters[0].ExternalAuth.HTTPAuthConfig.Path] = route
		case beta.GroupVersion.String() + " ReferenceGrant":
			grant := decode[beta.ReferenceGrant](t, document)
			granted[string(grant.Spec.From[0].Namespace)+" to "+grant.Namespace+"/"+string(*grant.Spec.To[0].Name)] = true
		case api.GroupVersion.String() + " BackendTLSPolicy":
			policy := decode[api.BackendTLSPolicy](t, document)
			if v := policy.Spec.Validation; policy.Namespace != "security" || v.Hostname != gateway.SharedName || v.CACertificateRefs[0].Name != "auth-ca" {
				t.Errorf("the nodes are verified by %+v", policy)
			}
		case "v1 Service":
			decode[core.Service](t, document)
		default:
			t.Errorf("unexpected %s", kind)
		}
	}
	if len(routes) != 2 {
		t.Fatalf("the routes are %v", routes)
	}
	for _, route := range routes {
		check := route.Spec.Rules[0].Filters[0].ExternalAuth
		if !granted[route.Namespace+" to "+string(*check.BackendRef.Namespace)+"/"+string(check.BackendRef.Name)] {
			t.Errorf("%s may not refer to %+v", route.Name, check.BackendRef)
		}
		if !regexp.MustCompile(`^[a-z][a-z0-9-]{0,61}[a-z0-9]$`).MatchString(route.Name) {
			t.Errorf("%s is not the name of a Service", route.Name)
		}
	}
	orders := routes["/_jeton/check/shop/orders"]
	if rule := orders.Spec.Rules[0]; orders.Namespace != "shop" || rule.BackendRefs[0].Name != "orders" || *rule.Matches[0].Path.Value != "/orders" || *orders.Spec.ParentRefs[0].Port != 443 {
		t.Errorf("the route is %+v", orders)
	}
}

func recipe(t *testing.T, heading string) []string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/protect/gateways-kubernetes.md")
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("(?s)## " + heading + "\n.*?```yaml\n(.*?)```").FindSubmatch(page)
	if block == nil {
		t.Fatalf("there is no recipe for %s", heading)
	}
	return strings.Split(string(block[1]), "---\n")
}

func TestTheRecipeForEnvoyGatewayHasItsTypes(t *testing.T) {
	documents := recipe(t, "Envoy Gateway")
	policy := decode[envoygateway.SecurityPolicy](t, documents[0])
	if check := policy.Spec.ExtAuth; policy.APIVersion != envoygateway.GroupVersion.String() || check.FailOpen != nil || *check.StatusOnError != 503 {
		t.Errorf("the policy is %+v", policy)
	}
	decode[beta.ReferenceGrant](t, documents[1])
}

func TestTheRecipeForIstioHasItsTypes(t *testing.T) {
	documents := recipe(t, "Istio")
	// Istio's types ignore unknown fields when they read JSON themselves.
	strictly := func(raw runtime.RawExtension, into proto.Message) {
		if err := protojson.Unmarshal(raw.Raw, into); err != nil {
			t.Fatal(err)
		}
	}
	var config mesh.MeshConfig
	strictly(decode[struct {
		MeshConfig runtime.RawExtension `json:"meshConfig"`
	}](t, documents[1]).MeshConfig, &config)
	provider, checks := config.GetExtensionProviders()[0], decode[core.Service](t, documents[0])
	if !strings.HasPrefix(provider.GetEnvoyExtAuthzHttp().GetService(), checks.Name+"."+checks.Namespace+".") {
		t.Errorf("%v does not ask the Service %s", provider, checks.Name)
	}
	if !config.GetDefaultConfig().GetProxyHeaders().GetEnvoyDebugHeaders().GetDisabled().GetValue() {
		t.Error("a proxy that rewrites a path adds x-envoy-original-path, and no rule with paths matches")
	}
	for heading, ambient := range map[string]bool{"With sidecars": false, "In ambient mode": true} {
		var policies []*istio.AuthorizationPolicy
		for _, document := range recipe(t, heading) {
			policy := new(istio.AuthorizationPolicy)
			strictly(decode[struct {
				meta.PartialObjectMetadata
				Spec runtime.RawExtension `json:"spec"`
			}](t, document).Spec, policy)
			policies = append(policies, policy)
		}
		ask, onlyHTTP := policies[0], policies[1]
		if ask.GetAction() != istio.AuthorizationPolicy_CUSTOM || ask.GetProvider().GetName() != provider.GetName() {
			t.Errorf("%s: %v does not use %v", heading, ask, provider)
		}
		if onlyHTTP.GetAction() != istio.AuthorizationPolicy_DENY || onlyHTTP.GetRules()[0].GetTo()[0].GetOperation().GetNotMethods()[0] != "*" {
			t.Errorf("%s: %v leaves TCP ports open", heading, onlyHTTP)
		}
		// Only a waypoint applies them in ambient mode, and it ignores selectors.
		if (ask.GetSelector() == nil) != ambient || (onlyHTTP.GetSelector() == nil) != ambient {
			t.Errorf("%s: the policies have the wrong targets", heading)
		}
		if ambient && policies[2].GetRules()[0].GetFrom()[0].GetSource().GetNotPrincipals() == nil {
			t.Errorf("%v lets callers bypass the waypoint", policies[2])
		}
	}
	if check := provider.GetEnvoyExtAuthzHttp(); check.GetFailOpen() || check.GetTimeout().GetSeconds() != 3 || check.GetStatusOnError() != "503" {
		t.Errorf("the provider is %v", check)
	}
}
