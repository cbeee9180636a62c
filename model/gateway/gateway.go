// Package gateway writes configurations for the gateways that ask Jeton about each request.
//
// Each gateway has one template. A template sees only values that were checked against a small
// alphabet, so no value can end a string, name a variable or add a directive.
package gateway

import (
	"cmp"
	"crypto/sha256"
	"embed"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"text/template"
	"time"
)

//go:embed templates
var files embed.FS

// Options describe what is behind a gateway, who may reach it, and the cluster that decides.
type Options struct {
	Nodes []string // URLs, all http or all https

	// One upstream with a requirement:
	Require []string // query strings, such as account=apps/ci; all must hold
	Service string   // URL without a path
	Hosts   []string // the names by which callers reach the gateway; the default is any
	// Or services, and the pattern that chose them:
	Pattern  string
	Services []Service // with Require, the record of the service that it names, if that is known

	Listen      string // [ADDRESS]:PORT; the default is a service's port, or else :80, or :443 with a certificate
	Certificate string // the gateway's file with its certificate and key; the default is no TLS, unless a service's URL is https
	CAFile      string // the gateway's file with the nodes' CA; the default is in its directory
	LuaFile     string // the gateway's file with its Script; the default is in its directory
	NodeName    string // a name in the certificates of all nodes; the default is SharedName
	Parent      string // NAMESPACE/NAME of the Gateway in Kubernetes

	GRPC        bool          // the service speaks gRPC
	WebSocket   bool          // the service accepts WebSockets
	Timeout     time.Duration // how long a response may pause
	Idle        uint16        // how many idle connections nginx keeps to each upstream; 0 for the default
	Public      []string      // paths that need no token, with everything below them
	Preflight   bool          // CORS preflight requests need no token
	TokenHeader string        // the header with the token, instead of Authorization
	Bearer      bool          // Authorization counts beside TokenHeader

	TrustedProxies []netip.Prefix // peers whose X-Forwarded-For, -Proto and -Host are believed
	Resolver       Resolver
	AllowPlainHTTP bool // listeners and nodes beyond loopback may lack TLS
}

// Resolver lets nginx look up an upstream's name when a request needs it. Without one, nginx resolves
// all names when it loads its configuration, and refuses that if a single name is unknown.
type Resolver struct {
	Servers []netip.AddrPort
	// FullName returns the name to ask the servers for, or "" if only the system can resolve this host.
	// nginx reads neither /etc/hosts nor search domains. If it is nil, hosts are full names.
	FullName func(host string) string
}

// SharedName is in every certificate that the cluster's own CA issues to a node.
const SharedName = "jeton"

// Config is a gateway's configuration.
type Config struct {
	Text   string
	Steps  []string // sentences that say what to do with Text
	CAFile string   // where the nodes' CA belongs; empty if the nodes do not use TLS
	Reload string   // the last step, after the CA is in place

	Require Requirement
	Skipped []string // a sentence for each service that was left out, also with ErrNoServices
}

// Names returns the names of the gateways.
func Names() []string {
	var names []string
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

// Script returns the Lua script that the gateway's configuration loads, or "" if it has none. The
// script is the same for all options.
func Script(name string) string {
	script, _ := render(name+".lua", values{})
	return script
}

func render(file string, v values) (string, error) {
	t := template.New(file)
	include := func(name string, data any) (string, error) { // unlike the action "template", it has a value
		var text strings.Builder
		err := t.ExecuteTemplate(&text, name, data)
		return text.String(), err
	}
	if _, err := t.Funcs(functions).Funcs(template.FuncMap{"include": include}).ParseFS(files, "templates/"+file); err != nil {
		return "", err
	}
	return include(file, v)
}

// Generate returns the configuration of the named gateway. An error means that an option is
// invalid, or that this gateway cannot honour it; it names the flag of `jeton gateway`.
func Generate(name string, o Options) (Config, error) {
	i := slices.IndexFunc(kinds, func(k kind) bool { return k.name == name })
	if i < 0 {
		return Config{}, fmt.Errorf("unknown gateway %q: choose one of %s", name, strings.Join(Names(), ", "))
	}
	k := kinds[i]
	v, err := o.check(k)
	if err != nil {
		return Config{}, err
	}
	if len(v.Sites) == 0 {
		return Config{Skipped: v.skipped}, ErrNoServices
	}
	text, err := render(name+".tmpl", v)
	if err != nil {
		return Config{}, err
	}
	config := Config{Text: text, Steps: slices.Clone(k.steps), CAFile: v.CAFile, Require: v.Require, Skipped: v.skipped}
	config.Reload = cmp.Or(k.whenToReload, "Until you reload the gateway, it keeps its previous requirement and CA") + ": " + k.reload
	if Script(name) != "" {
		config.Steps = append(config.Steps, "Save its script: jeton gateway "+name+" --lua > "+v.LuaFile)
	}
	if k.notes != nil {
		config.Steps = append(config.Steps, k.notes(v)...)
	}
	if o.Certificate == "" && k.name != GatewayAPI && slices.ContainsFunc(v.Listeners, func(l listener) bool { return l.TLS }) {
		config.Steps = append(config.Steps, "Some services have https URLs. Save a certificate for all their hosts, followed by its key, as "+v.Certificate+
			", or name its file with --certificate. If TLS ends before this gateway, give --listen PORT --allow-plain-http instead.")
	}
	return config, nil
}

var functions = template.FuncMap{
	"anySpelling":     anySpelling,
	"backward":        slices.Backward[[]site],
	"digest":          digest,
	"identifier":      identifier,
	"join":            func(separator string, items []string) string { return strings.Join(items, separator) },
	"list":            func(items ...string) []string { return items },
	"lower":           strings.ToLower,
	"replace":         func(from, to, s string) string { return strings.ReplaceAll(s, from, to) },
	"split":           func(separator, s string) []string { return strings.Split(s, separator) },
	"withUnderscores": withUnderscores,
}

func digest(s string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(s))) }
