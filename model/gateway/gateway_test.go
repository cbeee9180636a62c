package gateway

import (
	"errors"
	"flag"
	"io"
	"net/netip"
	"net/url"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

var update = flag.Bool("update", false, "write the configurations into testdata")

func documented() Options {
	return Options{
		Nodes:   []string{"https://node0.example:9200", "https://node1.example:9200", "https://node2.example:9200"},
		Require: []string{"account=apps/ci"},
		Service: "http://127.0.0.1:8080",

		AllowPlainHTTP: true,
	}
}

// documentedFor gives a controller in Kubernetes an upstream that it can reach.
func documentedFor(name string) Options {
	o := documented()
	if name == "ingress-nginx" || name == GatewayAPI {
		o.Service = "http://orders.internal.example:8080"
	}
	return o
}

var everybody = []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}

func generate(t *testing.T, name string, o Options) string {
	t.Helper()
	config, err := Generate(name, o)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return config.Text
}

// The golden files show a reviewer how a change to a template affects the whole configuration.
func TestConfigurationsMatchTheGoldenFiles(t *testing.T) {
	for _, name := range Names() {
		o := documentedFor(name)
		if name == GatewayAPI {
			o = withServices(testService("shop/orders", "https://orders.example", "http://orders.shop.svc:8080"))
			o.Nodes = []string{"https://jeton.jeton.svc:9200"}
		}
		path, got := "testdata/"+name+".golden", generate(t, name, o)
		if *update {
			if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if got != string(want) {
			t.Errorf("%s differs: run go test ./model/gateway -update, and review the diff", path)
		}
	}
}

// The test finds the options by reflection, so that a new one cannot skip the checks.
func TestNoOptionCanChangeTheSyntaxOfAConfiguration(t *testing.T) {
	valid := documented()
	valid.Listen, valid.Hosts, valid.Certificate, valid.CAFile = "127.0.0.1:80", []string{"api.example"}, "/api.pem", "/ca.crt"
	valid.NodeName, valid.Public, valid.TokenHeader = "nodes.example", []string{"/docs"}, "X-API-Key"
	valid.LuaFile = "/opt/ask.lua"
	for _, name := range []string{"haproxy", "apache"} {
		if !strings.Contains(generate(t, name, valid), " "+valid.LuaFile) {
			t.Errorf("%s does not load %s", name, valid.LuaFile)
		}
	}
	for field := range reflect.TypeFor[Options]().Fields() {
		if field.Type != reflect.TypeFor[string]() && field.Type != reflect.TypeFor[[]string]() {
			continue // Services has a test of its own
		}
		for _, c := range "\n\r\x00 \t\"'`;$#%{}[]()<>|\\!é\u2028" {
			o := valid
			value, hostile := reflect.ValueOf(&o).Elem().FieldByIndex(field.Index), "a"+string(c)+"zz"
			if value.Kind() == reflect.Slice {
				value.Set(reflect.ValueOf([]string{value.Index(0).String() + hostile}))
			} else {
				value.SetString(value.String() + hostile)
			}
			config, err := Generate("haproxy", o)
			if err == nil && (field.Name != "Require" || strings.Contains(config.Text, hostile)) {
				t.Errorf("%s takes %q", field.Name, hostile)
			}
		}
	}
}

func TestARequirementKeepsItsMeaning(t *testing.T) {
	r, err := parseRequirement([]string{"?account=apps/*,ops/ci&users=true", `role=c++,a\, b,r%26d,"é"`, "role=second"})
	if err != nil {
		t.Fatal(err)
	}
	got, err := url.ParseQuery(r.String())
	want := url.Values{"account": {"apps/*,ops/ci"}, "users": {"true"}, "role": {`c++,a\, b,r&d,"é"`, "second"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s means %v, %v", r, got, err)
	}
}

func TestWhatCannotWorkIsRefused(t *testing.T) {
	require := func(r ...string) func(*Options) { return func(o *Options) { o.Require = r } }
	for _, c := range []struct {
		gateway string
		change  func(*Options)
		want    string
	}{
		{"squid", func(*Options) {}, "choose one of nginx, haproxy"},
		{"nginx", require(), "say who may pass"},
		{"nginx", require("users=true"), "say who may pass"},
		{"nginx", require("apps/ci"), "must begin with"},
		{"nginx", require("account=ci"), "account=NAMESPACE/SERVICE"},
		{"nginx", require("account=apps/ci, apps/cron"), "without spaces"},
		{"nginx", require("role=a,"), "role=NAME"},
		{"nginx", require("role=100%"), "%25"},
		{"nginx", require("privilege=read"), "APPLICATION:PRIVILEGE"},
		{"nginx", require("role=a", "users=yes"), "true or false"},
		{"nginx", require("role=a&users=true", "users=false"), "repeats users"},
		{"nginx", require("role=" + strings.Repeat("a", maxRequirement)), "longer than"},
		{"nginx", func(o *Options) { o.Require, o.TokenHeader = []string{"role=a&challenge=basic"}, "Key" }, "exclude each other"},
		{"nginx", func(o *Options) { o.Service = "127.0.0.1:8080" }, "--upstream must have the form"},
		{"nginx", func(o *Options) { o.Service = "http://shop/api" }, "--upstream must have the form"},
		{"nginx", func(o *Options) { o.Service = "http://u:secret@shop" }, "--upstream must have the form"},
		{"nginx", func(o *Options) { o.Service = "http://[fe80::1%a;b]:80" }, "--upstream must have the form"},
		{"nginx", func(o *Options) { o.Service = "https://10.0.0.1" }, "IP address"},
		{"nginx", func(o *Options) { o.Nodes = []string{"http://a", "https://b"} }, "for all nodes or for none"},
		{"nginx", func(o *Options) { o.Nodes, o.CAFile = []string{"http://a"}, "/ca" }, "do not use TLS"},
		{"nginx", func(o *Options) { o.Listen = "65536" }, "--listen"},
		{"nginx", func(o *Options) { o.Public = []string{"/"} }, "--public"},
		{"nginx", func(o *Options) { o.Public = []string{"/a/../b"} }, "--public"},
		{"nginx", func(o *Options) { o.Public = []string{"/a/*"} }, "everything below it"},
		{"nginx", func(o *Options) { o.TokenHeader = "remote-user" }, "another purpose"},
		{"nginx", func(o *Options) { o.GRPC, o.WebSocket = true, true }, "exclude each other"},
		{"nginx", func(o *Options) { o.LuaFile = "/ask.lua" }, "only for haproxy and apache"},
		{"nginx", func(o *Options) { o.Timeout = time.Millisecond }, "whole seconds"},
		{"nginx", func(o *Options) { o.Parent = "infra/edge" }, "only for gateway-api"},
		{"nginx", func(o *Options) { o.Pattern = "*/*" }, "--services excludes"},
		{"nginx", func(o *Options) { o.Require, o.Public = []string{"service=a/b"}, []string{"/docs"} }, "in the service's record"},
		{"envoy", func(o *Options) { o.Require, o.TokenHeader = []string{"service=a/b"}, "Key" }, "must be X-API-Key"},
		{"caddy", func(o *Options) { o.Idle = 64 }, "only for nginx"},
		{"caddy", func(o *Options) { o.Resolver.Servers = []netip.AddrPort{{}} }, "only for nginx"},
		{"nginx", require("service=a/b", "token_header=a b"), "its token_header"},
		{"ingress-nginx", func(o *Options) { o.TrustedProxies = everybody }, "not available for ingress-nginx"},
		{"gateway-api", func(*Options) {}, "only the name of a service"},
		{"ingress-nginx", func(o *Options) { *o = withServices() }, "retired"},
		{"apache", func(o *Options) { o.GRPC = true }, "not available for apache"},
		{"traefik", func(o *Options) { o.TokenHeader = "X-API-Key" }, "not available for traefik"},
		{"ingress-nginx", func(o *Options) { o.TokenHeader = "X-API-Key" }, "add --token-header Authorization"},
		{"ingress-nginx", func(o *Options) { o.Preflight = true }, "not available for ingress-nginx"},
		{"ingress-nginx", func(o *Options) { o.Listen = "8000" }, "not available for ingress-nginx"},
	} {
		o := documentedFor(c.gateway)
		c.change(&o)
		if _, err := Generate(c.gateway, o); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s, %+v: %v, want %q", c.gateway, o, err, c.want)
		}
	}
}

func TestYAMLConfigurationsAreYAML(t *testing.T) {
	plain, ingress := documentedFor("ingress-nginx"), documented()
	plain.Nodes, plain.Require = []string{"http://[::1]:9200"}, []string{"account=*"}
	ingress.Hosts, ingress.Service, ingress.TokenHeader, ingress.GRPC = []string{"API.example"}, "http://shop.prod.svc.cluster.local", "X-API-Key", true
	ingress.Bearer = true
	full := documented()
	full.Hosts, full.Certificate, full.Public, full.Preflight, full.GRPC = []string{"api.example"}, "/api.pem", []string{"/a.b", "/c:"}, true, true
	services := withServices(testService("a/b", "https://a.example", "http://a"), testService("a/c", "https://a.example/c", "https://c"), testService("a/d", "http://d", "http://a"))
	services.Preflight, services.Services[1].TokenHeader = true, "Private-Token"
	balanced := services
	balanced.Listen, balanced.TrustedProxies = "8000", everybody
	for name, options := range map[string][]Options{"traefik": {full, services, balanced}, "envoy": {full, services, balanced}, "ingress-nginx": {ingress}} {
		for _, o := range append(options, plain) {
			for d := yaml.NewDecoder(strings.NewReader(generate(t, name, o))); ; {
				var document map[string]any
				if err := d.Decode(&document); errors.Is(err, io.EOF) {
					break
				} else if err != nil {
					t.Fatalf("%s: %v", name, err)
				}
			}
		}
	}
	text := generate(t, "ingress-nginx", ingress)
	if !strings.Contains(text, `namespace: "prod"`) || !strings.Contains(text, `{name: "shop", port: {number: 80}}`) || strings.Contains(text, "ExternalName") {
		t.Errorf("the Ingress is not beside its service:\n%s", text)
	}
}

// The controller reloads only for a change of the Ingress that it compares, such as auth-url. It
// ignores the content of the ConfigMap with the headers.
func TestChangedHeadersMakeIngressNginxReload(t *testing.T) {
	seen := map[string]bool{}
	for _, change := range []func(*Options){
		func(*Options) {},
		func(o *Options) { o.Require = []string{"account=apps/cron"} },
		func(o *Options) { o.Require = append(o.Require, "audience=https://shop.example") },
		func(o *Options) { o.TokenHeader, o.Bearer = "X-API-Key", true },
	} {
		o := documentedFor("ingress-nginx")
		change(&o)
		text := generate(t, "ingress-nginx", o)
		authURL := regexp.MustCompile(`/auth-url: (.*)`).FindStringSubmatch(text)[1]
		configMap := regexp.MustCompile(`/auth-proxy-set-headers: default/(.*)`).FindStringSubmatch(text)[1]
		if seen[authURL] || seen[configMap] || !strings.Contains(text, "kind: ConfigMap\nmetadata: {name: "+configMap+",") {
			t.Errorf("%+v has %s and the ConfigMap %s", o, authURL, configMap)
		}
		seen[authURL], seen[configMap] = true, true
	}
}

func TestTheStepsAndTheManualSayHowEachGatewayLoadsAChange(t *testing.T) {
	page, err := os.ReadFile("../../docs/protect/gateways.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range kinds {
		o := documentedFor(k.name)
		o.Require = []string{"service=shop/orders"}
		config, err := Generate(k.name, o)
		if err != nil || k.reload == "" || !strings.HasSuffix(config.Reload, k.reload) || !strings.Contains(string(page), "`"+k.reload+"`") {
			t.Errorf("%s: %v, %q", k.name, err, config.Reload)
		}
	}
}
