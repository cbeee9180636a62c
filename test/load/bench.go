//go:build linux

package main

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"jeton/internal/testing/testissuer"
	"jeton/model/gateway"
)

// idleConnections is what the manual advises for nginx in front of a busy service.
const idleConnections = 128

// authorizer is what a gateway asks about each request.
type authorizer struct {
	processes
	caFile string
	path   string // replaces Jeton's; "" keeps it
}

// bench has what the measurements through gateways need besides Jeton.
type bench struct {
	dir     string
	service string // URL
	empty   authorizer
	peer    *authorizer // nil without -oauth2-proxy
}

func startBench(dir string) (*bench, error) {
	address := freeAddress()
	b := &bench{dir: dir, service: "http://" + address}
	// nginx is the cheapest service, so that the rate depends on the check as much as possible.
	err := b.startProgram(new(processes), "nginx", address, "server { listen "+address+"; return 200 ok; }")
	if err != nil {
		return nil, err
	}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, err
	}
	pair := filepath.Join(dir, "pair.pem")
	if err := writeKeys(key, pair); err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	address, b.empty.caFile = freeAddress(), pair
	if err := b.empty.run("https://"+address, filepath.Join(dir, "tls.log"), self, emptyTLS, address, pair); err != nil {
		return nil, err
	}
	if err := b.empty.listening(); err != nil || *oauth2Proxy == "" {
		return b, err
	}
	return b, b.startPeer(pair)
}

// startPeer starts oauth2-proxy for a gateway to ask.
func (b *bench) startPeer(pair string) error {
	args, err := b.peerArgs()
	if err != nil {
		return err
	}
	address := freeAddress()
	b.peer = &authorizer{caFile: pair, path: "/oauth2/auth"}
	err = b.peer.run("https://"+address, filepath.Join(b.dir, "oauth2-proxy.log"), *oauth2Proxy, append(args,
		"--http-address=", "--https-address="+address, "--tls-cert-file="+pair, "--tls-key-file="+pair,
		"--set-xauthrequest", "--upstream=static://200")...)
	if err != nil {
		return err
	}
	return b.peer.listening()
}

// peerArgs make oauth2-proxy verify the same JWTs as Jeton, and log nothing.
func (b *bench) peerArgs() ([]string, error) {
	issuer, public := platform().URL, filepath.Join(b.dir, "public.pem")
	return []string{
		"--provider=oidc", "--client-id=" + audience, "--client-secret=unused", "--cookie-secret=" + strings.Repeat("x", 32),
		"--skip-oidc-discovery", "--oidc-issuer-url=" + issuer, "--login-url=" + issuer, "--redeem-url=" + issuer, "--oidc-public-key-file=" + public,
		"--skip-jwt-bearer-tokens", "--email-domain=*", "--request-logging=false", "--auth-logging=false",
	}, os.WriteFile(public, platform().PublicKey(), 0o600)
}

// shortJWTs are the peer's best case, with which Jeton's own tokens are compared.
func shortJWTs(n int) []string {
	jwts := make([]string, n)
	_ = inParallel(n, func(i int) error {
		name := fmt.Sprint("service-", i)
		jwts[i] = "Bearer " + platform().Sign(testissuer.Claims{
			"iss": platform().URL, "aud": audience, "sub": name, "email": name + "@example.com", "exp": time.Now().Add(24 * time.Hour).Unix(),
		})
		return nil
	})
	return jwts
}

// writeKeys writes a self-signed certificate with its key.
func writeKeys(key *rsa.PrivateKey, pair string) error {
	template := &x509.Certificate{
		DNSNames: []string{gateway.SharedName}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true,
	}
	template.Subject.CommonName = gateway.SharedName
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return err
	}
	encode := func(kind string, der []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}) }
	return os.WriteFile(pair, append(encode("CERTIFICATE", certificate), encode("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key))...), 0o600)
}

// startGateway starts a gateway with the configuration that `jeton gateway` prints, and returns its
// address.
func (b *bench) startGateway(p *processes, name string, asked authorizer) (string, error) {
	address := freeAddress()
	config, err := gateway.Generate(name, gateway.Options{
		Nodes: asked.urls, CAFile: asked.caFile, Require: []string{requirement}, Service: b.service, Listen: address,
		Idle: map[string]uint16{"nginx": idleConnections}[name],
	})
	if err != nil {
		return "", err
	}
	if asked.path != "" {
		config.Text = strings.ReplaceAll(config.Text, "/_jeton/auth/", asked.path)
	}
	return address, b.startProgram(p, name, address, config.Text)
}

// startProgram adds what a gateway needs to run outside its usual directories, and without a log.
func (b *bench) startProgram(p *processes, name, address, config string) error {
	dir := filepath.Join(b.dir, name+"-"+port(address))
	file, script := filepath.Join(dir, "config"), filepath.Join(dir, "jeton.lua")
	command := []string{name}
	switch name {
	case "nginx":
		config = "daemon off; pid nginx.pid; worker_processes auto; events { worker_connections 4096; }\n" +
			"http { access_log off; keepalive_requests 1000000000; client_body_temp_path tmp; proxy_temp_path tmp;\n" +
			"fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;\n" + config + "}\n"
		command = append(command, "-p", dir, "-e", "stderr", "-c", file)
	case "haproxy":
		config = strings.ReplaceAll(config, "/etc/haproxy/jeton.lua", script)
		command = append(command, "-db", "-f", file)
	case "caddy":
		config = "{\nadmin off\n}\n" + config
		command = []string{"env", "XDG_DATA_HOME=" + dir, "XDG_CONFIG_HOME=" + dir, name, "run", "--adapter", "caddyfile", "--config", file}
	default:
		return errors.New("-gateways: choose from nginx, haproxy and caddy")
	}
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(file, []byte(config), 0o600), os.WriteFile(script, []byte(gateway.Script(name)), 0o600)); err != nil {
		return err
	}
	if err := p.run("http://"+address, dir+".log", command[0], command[1:]...); err != nil {
		return fmt.Errorf("%w: install %s, or leave it out of -gateways", err, name)
	}
	if err := p.listening(); err != nil {
		log, _ := os.ReadFile(dir + ".log")
		return fmt.Errorf("%w\n%s", err, log)
	}
	return nil
}
