package server

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"text/template"

	"jeton/cmd/internal/cli"
	"jeton/internal/text/shell"
)

// welcome is what a dev cluster prints when it is ready.
type welcome struct {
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

In another terminal, enter this line, so that jeton commands find the cluster:

  {{.Export}}

Create a token at one node, use it at another, list that node's credentials,
and revoke the token everywhere:

  TOKEN1=$(jeton token create elastic/fleet-server/token1 --url {{.URL 0}})
  jeton whoami --token "$TOKEN1" --url {{.URL 1}}
  {{.Curl}} -u "elastic:$JETON_PASSWORD" '{{.URL 1}}/_security/service/elastic/fleet-server/credential?pretty'
  jeton token revoke elastic/fleet-server/token1

To protect a real service, see 'jeton guard --help'. To call one, see 'jeton proxy --help'.
To let people sign in with your identity provider, see 'jeton dev --help'.

To join a further node, enter the export line and then:

  {{.Join}}
`))

// URL is the address of node i, or of an earlier one in a smaller cluster.
func (w welcome) URL(i int) string { return w.Nodes[i%len(w.Nodes)].URL }

func (w welcome) write(out io.Writer) error { return welcomeText.Execute(out, w) }

func (c *devCluster) welcome(getenv func(string) string) welcome {
	w := welcome{Curl: "curl"}
	for i, n := range c.nodes {
		w.Nodes = append(w.Nodes, welcomeNode{n.Name(), n.URL(), shell.Quote(c.plan[i].configDir)})
	}
	data := c.plan[0].settings.PathData
	w.Export = "export JETON_URL=" + shell.Quote(w.URL(0)) + " JETON_USER=elastic"
	// The other terminal probably has the same variables, which are for another cluster.
	for _, name := range []string{"JETON_TOKEN", "JETON_CACERT"} {
		if getenv(name) != "" {
			w.Export += " " + name + "="
		}
	}
	if strings.HasPrefix(w.URL(0), "https:") {
		ca := shell.Quote(filepath.Join(data, "ca.crt"))
		w.Curl = "curl --cacert " + ca
		w.Export += " JETON_CACERT=" + ca
	}
	if c.bootstrapped {
		w.Password = c.password
		w.Export += " JETON_PASSWORD=" + shell.Quote(c.password)
	} else if file := filepath.Join(data, "initial_password"); cli.Exists(file) {
		w.File = file
		w.Export += ` JETON_PASSWORD="$(cat ` + shell.Quote(file) + `)"`
	}
	// The name does not start with JETON_, because a node would warn about an unknown setting.
	w.Export += " DEV_DIR=" + shell.Quote(c.plan[0].clusterDir()) + findProgram()
	return w
}

// findProgram returns what a shell needs after "export" to run this program as jeton. After
// "go run", the program is in Go's build cache, and PATH may have another release.
func findProgram() string {
	switch program := programNotOnPath(); {
	case program == "":
		return ""
	case isNamedJeton(program):
		return " PATH=" + shell.Quote(filepath.Dir(program)) + `:"$PATH"`
	default:
		return "; jeton() { " + shell.Quote(program) + ` "$@"; }`
	}
}

// programNotOnPath returns the path of this program, or "" if PATH finds it as jeton or its path is unknown.
func programNotOnPath() string {
	program, err := os.Executable()
	if err != nil {
		return ""
	}
	if found, err := exec.LookPath("jeton"); err == nil && sameFile(found, program) {
		return ""
	}
	return program
}

func isNamedJeton(program string) bool {
	return strings.TrimSuffix(filepath.Base(program), ".exe") == "jeton"
}

func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}
