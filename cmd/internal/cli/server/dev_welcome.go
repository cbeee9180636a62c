package server

import (
	"cmp"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"jeton/cmd/internal/cli"
)

// welcome is what a dev cluster prints when it is ready.
type welcome struct {
	Shell    devShell
	Nodes    []welcomeNode
	Data     string // the directory that is kept; "" if Ctrl-C deletes everything
	Applied  bool   // there were files
	Password string // "" for a cluster from an earlier run
	File     string // has the first password; "" if there is none
	Export   string // sets the environment of the jeton commands, and lets the shell find this program
	Curl     string // with the CA, if the nodes use TLS
	Join     string // starts a further node
}

type welcomeNode struct{ Name, URL, ConfigDir string }

var welcomeText = template.Must(template.New("welcome").Parse(
	`A Jeton cluster with {{len .Nodes}} node{{if gt (len .Nodes) 1}}s{{end}} runs on this machine.{{if .Applied}} The files of -f were applied.{{end}}
{{if .Data}}Ctrl-C stops it. Its data stays in {{.Data}}.{{else}}Ctrl-C stops it and deletes its data. To keep the data, start it with --data DIR.{{end}}

{{range .Nodes}}  {{.Name}}  {{.URL}}  config: {{.ConfigDir}}
{{end}}
  browser   {{.URL 0}}/_console
  user      elastic
  password  {{if .Password}}{{.Password}}{{else}}as shown when this cluster first started{{if .File}}, in {{.File}}{{end}}{{end}}

In another {{.Shell.Terminal}}, enter this line, so that jeton commands find the cluster:

  {{.Export}}

Create a token at one node, use it at another, list that node's credentials,
and revoke the token everywhere:

  {{.Shell.Assign}}TOKEN1=$(jeton token create elastic/fleet-server/token1 --url {{.URL 0}})
  jeton whoami --token "$TOKEN1" --url {{.URL 1}}
  {{.Curl}} -u "elastic:{{.Shell.Env}}JETON_PASSWORD" '{{.URL 1}}/_security/service/elastic/fleet-server/credential?pretty'
  jeton token revoke elastic/fleet-server/token1

To protect a real service, see 'jeton guard --help'. To call one, see 'jeton proxy --help'.
To let people sign in with your identity provider, see 'jeton dev --help'.

To join a further node, enter {{.Shell.Line}} and then:

  {{.Join}}
`))

// URL is the address of node i, or of an earlier one in a smaller cluster.
func (w welcome) URL(i int) string { return w.Nodes[i%len(w.Nodes)].URL }

func (w welcome) write(out io.Writer) error { return welcomeText.Execute(out, w) }

func (c *devCluster) welcome(sh devShell, getenv func(string) string) welcome {
	w := welcome{Shell: sh, Curl: sh.curl}
	for i, n := range c.nodes {
		w.Nodes = append(w.Nodes, welcomeNode{n.Name(), n.URL(), sh.quote(c.plan[i].configDir)})
	}
	data := c.plan[0].settings.PathData
	variables := []devVariable{{"JETON_URL", sh.quote(w.URL(0))}, {"JETON_USER", sh.quote("elastic")}}
	// The other terminal probably has the same variables, which are for another cluster.
	for _, name := range []string{"JETON_TOKEN", "JETON_CACERT"} {
		if getenv(name) != "" {
			variables = append(variables, devVariable{name, sh.quote("")})
		}
	}
	if strings.HasPrefix(w.URL(0), "https:") {
		ca := sh.quote(filepath.Join(data, "ca.crt"))
		w.Curl = sh.curlWithCA + ca
		variables = append(variables, devVariable{"JETON_CACERT", ca})
	}
	if c.isPlainBeyondLoopback() {
		variables = append(variables, devVariable{"JETON_ALLOW_PLAIN_HTTP", sh.quote("true")})
	}
	if c.bootstrapped {
		w.Password = c.password
		variables = append(variables, devVariable{"JETON_PASSWORD", sh.quote(c.password)})
	} else if file := filepath.Join(data, "initial_password"); cli.Exists(file) {
		w.File = file
		variables = append(variables, devVariable{"JETON_PASSWORD", sh.format(sh.fileContent, file)})
	}
	variables = append(variables, devVariable{"DEV_DIR", sh.quote(c.plan[0].clusterDir())})
	// curl would send the password to an HTTP proxy, even for loopback. Unlike child.NoProxy, the line does not
	// depend on this environment, because the proxy may be set only in the other terminal or in .curlrc. The
	// price is that Python then ignores the system's proxy in that terminal. A lone * already covers every host.
	if cmp.Or(getenv("no_proxy"), getenv("NO_PROXY")) != "*" {
		hosts := slices.Compact([]string{"localhost", "127.0.0.1", c.plan[0].settings.HTTPPublish()})
		variables = append(variables, devVariable{"no_proxy", sh.format(sh.prependHost, strings.Join(hosts, ",")+",")})
	}
	w.Export = exportWithProgram(sh, variables)
	return w
}

// exportWithProgram returns the line that sets the variables, and lets the shell run this program as jeton. After
// "go run", the program is in Go's build cache, and PATH may have another release.
func exportWithProgram(sh devShell, variables []devVariable) string {
	switch program := programNotOnPath(); {
	case program == "":
		return sh.export(variables)
	case isNamedJeton(program):
		return sh.export(append(variables, devVariable{"PATH", sh.format(sh.prependPath, filepath.Dir(program))}))
	default:
		return sh.export(variables) + sh.alias(program)
	}
}

// programNotOnPath returns the path of this program, or "" if PATH finds it as jeton or its path is unknown.
func programNotOnPath() string {
	program, err := os.Executable()
	if err != nil {
		return ""
	}
	if found, err := exec.LookPath("jeton"); err == nil && cli.SameFile(found, program) {
		return ""
	}
	return program
}

func isNamedJeton(program string) bool {
	return strings.TrimSuffix(filepath.Base(program), ".exe") == "jeton"
}
