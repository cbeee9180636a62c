package signin

import (
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// nodeConfig needs the provider's name, its issuer, the file of its CA and one more setting.
const nodeConfig = `
logger.format: json
xpack.security.authc.realms.oidc.%s:
  op.issuer: %s
  rp.client_id: ` + clientID + `
  rp.client_secret_file: client_secret
  ssl.certificate_authorities: [%s]
  %s
`

// nginxConfig needs the directory, the address, the certificate's file, the key's file and the
// upstream's servers. With one worker, each request goes to the next node.
const nginxConfig = `
daemon off;
master_process off;
pid %[1]s/pid;
events {}
http {
	log_format nodes '$uri $upstream_addr';
	access_log %[1]s/access.log nodes;
	client_body_temp_path %[1]s/body;
	proxy_temp_path %[1]s/proxy;
	fastcgi_temp_path %[1]s/fastcgi;
	uwsgi_temp_path %[1]s/uwsgi;
	scgi_temp_path %[1]s/scgi;

	upstream jeton { %[5]s }
	server {
		listen %[2]s ssl;
		ssl_certificate %[3]s;
		ssl_certificate_key %[4]s;
		location / {
			proxy_pass http://jeton;
			proxy_set_header Host $http_host;
			proxy_set_header X-Forwarded-Proto https;
		}
	}
}
`

// cluster is three nodes of the program behind nginx, which terminates TLS.
type cluster struct {
	t       *testing.T
	program string
	// url is that of nginx. Its host is localhost, so that browsers treat the providers and
	// `jeton login`, which are at 127.0.0.1, as other sites.
	url         string
	address     string
	certificate certificate
	nginxDir    string
	nodeURLs    []string
	provider    *provider
	// admin is the terminal of the local user elastic.
	admin *terminal
}

// newCluster builds the program and reserves the cluster's address, which a provider must know
// before the nodes can start.
func newCluster(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{t: t, program: programtest.MustBuild(t), address: testkit.FreeAddress(t), certificate: newCertificate(t), nginxDir: t.TempDir()}
	_, port, _ := net.SplitHostPort(c.address)
	c.url = "https://localhost:" + port
	c.admin = c.newTerminal()
	c.admin.env = append(c.admin.env, "JETON_USER=elastic", "JETON_PASSWORD="+programtest.Password)
	return c
}

// redirect is the address to register at the provider.
func (c *cluster) redirect() string { return c.url + "/_jeton/login/callback" }

// start starts the nodes as clients of the provider, and nginx.
func (c *cluster) start(p *provider) {
	c.t.Helper()
	c.provider = p
	c.startNode("--bootstrap")
	for range 2 {
		token := programtest.Finish(c.t, c.admin.command("node", "join-token", "--url", c.nodeURLs[0])).Stdout
		c.startNode("--join", strings.TrimSpace(token))
	}
	programtest.WaitGreen(c.t, c.nodeURLs[0], 3)

	servers := ""
	for _, url := range c.nodeURLs {
		servers += "server " + strings.TrimPrefix(url, "http://") + "; "
	}
	config := filepath.Join(c.nginxDir, "nginx.conf")
	testkit.WriteFile(c.t, config, fmt.Sprintf(nginxConfig, c.nginxDir, c.address, c.certificate.file, c.certificate.keyFile, servers))
	serve(c.t, c.address, "nginx", "-p", c.nginxDir, "-e", "stderr", "-c", config)
	c.admin.run("settings", "set", "oauth.issuer="+c.url)
}

func (c *cluster) startNode(flags ...string) {
	c.t.Helper()
	p, node := c.provider, programtest.NewProcess(c.t, fmt.Sprint("node", len(c.nodeURLs)))
	config := filepath.Join(node.Dir, "config")
	testkit.WriteFile(c.t, filepath.Join(config, "jeton.yml"), fmt.Sprintf(nodeConfig, p.name, p.issuer, p.certificate.file, p.settings))
	testkit.WriteFile(c.t, filepath.Join(config, "client_secret"), clientSecret+"\n")
	node.Program = c.program
	node.Start(flags...)
	c.nodeURLs = append(c.nodeURLs, node.Ready())
}

// changedNodes reports whether one node has finished a sign-in that a different node began.
func (c *cluster) changedNodes() bool {
	c.t.Helper()
	log := testkit.ReadFile(c.t, filepath.Join(c.nginxDir, "access.log"))
	signIns := regexp.MustCompile(`(?s)/_jeton/login/start (\S+).*?/_jeton/login/callback (\S+)`).FindAllStringSubmatch(log, -1)
	return slices.ContainsFunc(signIns, func(nodes []string) bool { return nodes[1] != nodes[2] })
}
