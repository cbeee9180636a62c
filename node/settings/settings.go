// Package settings reads the settings of a node from jeton.yml, environment variables and the
// command line, and explains mistakes in them.
package settings

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"jeton/model/token"
)

// Settings are a node's settings. The table has the name, the default and the format of each.
// Load returns complete and valid settings; the zero value is not usable.
type Settings struct {
	ClusterName string
	NodeName    string
	PathData    string // relative to the working directory, unless absolute
	PathLogs    string // likewise; "" = PathData/logs

	NodeMaxFeatureLevel int // 0 = that of the release

	// How a new node finds its cluster.
	InitialMasterNodes []string // node names, in the same order on every node
	SeedHosts          []string // host:port; names are resolved for each connection
	JoinSecret         token.Secret
	JoinSecretFile     string // path; ReadJoinSecret reads it

	// Hosts as configured; HTTPBind and the methods next to it return them resolved.
	NetworkHost          string
	HTTPHost             string // "" = NetworkHost
	TransportHost        string // "" = NetworkHost
	HTTPPublishHost      string // "" = HTTPHost, then NetworkHost
	TransportPublishHost string // "" = TransportHost, then NetworkHost

	// Port 0 is any free port; publish port 0 is the port listened on.
	HTTPPort             int
	TransportPort        int
	HTTPPublishPort      int
	TransportPublishPort int

	HTTPCertificateNames []string // host names and addresses at which clients also reach this node

	RequestTimeout        time.Duration
	AuthTimeout           time.Duration
	HTTPMaxContentLength  int64 // bytes
	HTTPReadHeaderTimeout time.Duration
	HTTPIdleTimeout       time.Duration

	BackupInterval       time.Duration // 0 = no backups
	BackupKeep           int
	BackupPath           string // "" = PathData/backups
	BackupPassphraseFile string // "" = backups are unencrypted, and do not contain the CA's key

	KubernetesStatefulSet string // the one that runs this node; "" = the node does not use Kubernetes' API
	KubernetesCAConfigMap string // "" = the CA certificate is not published

	LoggerLevel  slog.Level
	LoggerFormat string // "text", "json", or "" = text on a terminal, else json

	HTTPSSLEnabled                *bool    // nil = as HTTPTLS says
	HTTPSSLCertificate            string   // path; "" = a certificate of the cluster's own CA
	HTTPSSLKey                    string   // path; set exactly when the certificate is
	HTTPSSLCertificateAuthorities []string // paths

	ConsoleEnabled *bool // the browser console

	TokenEnabled *bool         // nil = as TokenService says
	TokenTimeout time.Duration // the life of an OAuth 2.0 access token

	AuditEnabled  *bool
	AuditInclude  []string // names of events, as audit.ParseKinds takes them
	AuditExclude  []string // likewise; nil = none
	AuditMaxSize  int64    // bytes of a file of the audit log
	AuditMaxFiles int      // kept files, without the current one

	ServiceTokenHashing string // as token.ParseAlgorithm takes it
	PasswordHashing     string // likewise

	LoginLifetime time.Duration // of a session of jeton login

	provider        provider
	http, transport listenAddress
	mistakes        error
}

// Load gathers a node's settings, from lowest to highest: the built-in
// defaults, configDir/jeton.yml (which may be absent), the JETON_… variables of
// environ (as os.Environ has them; an empty one counts as unset), and overrides
// of the form name=value. Values in the file may have the placeholders ${NAME} and
// ${NAME:default}.
//
// Warnings are sentences for the log. An error names the setting, where it was set and what
// is allowed.
func Load(configDir string, overrides, environ []string) (Settings, []string, error) {
	return loadAt(configDir, overrides, environ, thisMachine())
}

// Read is Load for tools that only use a node's files. It does not look up
// host names, so NodeName may be empty, and the methods about addresses and TLS must not be
// called.
func Read(configDir string, overrides, environ []string) (Settings, []string, error) {
	s, read, err := readAll(configDir, overrides, environ, os.Hostname)
	if err != nil {
		return Settings{}, nil, err
	}
	return s, read.warnings, nil
}

func readAll(configDir string, overrides, environ []string, hostname func() (string, error)) (Settings, *sources, error) {
	read, err := readSources(configDir, overrides, environ, hostname)
	if err != nil {
		return Settings{}, nil, err
	}
	s, err := read.settings(configDir)
	return s, read, err
}

func loadAt(configDir string, overrides, environ []string, at hostInfo) (Settings, []string, error) {
	s, read, err := readAll(configDir, overrides, environ, at.hostname)
	if err != nil {
		return Settings{}, nil, err
	}
	if err := s.defaultNodeName(at.hostname); err != nil {
		return Settings{}, nil, err
	}
	at = at.withLastKnown(s.PathData)
	if s.http, err = read.listenAddress("http", s.HTTPPort, at); err != nil {
		return Settings{}, nil, err
	}
	if s.transport, err = read.listenAddress("transport", s.TransportPort, at); err != nil {
		return Settings{}, nil, err
	}
	if s.ProductionWithoutTLS() && s.TokenService() {
		return Settings{}, nil, errTokenServiceNeedsTLS
	}
	s.mistakes = errors.Join(slices.Concat(read.mistakes, read.withoutEffect(s), misnamedFiles(configDir))...)
	return s, append(read.warnings, s.doubtfulSecrets()...), nil
}

// CheckMistakes returns an error if Load has found near misses, with which a node would not do what was
// meant. A node refuses to start with them. Load does not fail, because tools must still revoke credentials.
func (s Settings) CheckMistakes() error { return s.mistakes }

// HTTPTLS reports whether the client port uses TLS: as xpack.security.http.ssl.enabled says,
// else everywhere but on loopback.
func (s Settings) HTTPTLS() bool {
	if s.HTTPSSLEnabled != nil {
		return *s.HTTPSSLEnabled
	}
	return !s.HTTPLoopback()
}

// TokenService reports whether the OAuth 2.0 token service is on: as
// xpack.security.authc.token.enabled says, else if the client port uses TLS.
func (s Settings) TokenService() bool {
	if s.TokenEnabled != nil {
		return *s.TokenEnabled
	}
	return s.HTTPTLS()
}

// ProductionWithoutTLS reports whether clients have no TLS although the node is
// in what Elasticsearch calls production mode.
func (s Settings) ProductionWithoutTLS() bool { return s.production() && !s.HTTPTLS() }

// errTokenServiceNeedsTLS has Elasticsearch's text.
var errTokenServiceNeedsTLS = errors.New("HTTPS is required in order to use the token service; please enable HTTPS using the [xpack.security.http.ssl.enabled] setting or disable the token service using the [xpack.security.authc.token.enabled] setting")

func (s *Settings) defaultNodeName(hostname func() (string, error)) error {
	if s.NodeName != "" {
		return nil
	}
	name, err := hostname()
	if err != nil {
		return fmt.Errorf("setting [node.name] is not set, and this machine's name is unknown: %w", err)
	}
	if !nameFormat(&s.NodeName).parse(name) {
		return fmt.Errorf("setting [node.name] is not set, and this machine's name %s cannot be used: allowed is %s", quoted(name), nameFormat(nil).allowed)
	}
	return nil
}

func (s *Settings) checkCertificate() error {
	if (s.HTTPSSLCertificate == "") != (s.HTTPSSLKey == "") {
		return errors.New("settings [xpack.security.http.ssl.certificate] and [xpack.security.http.ssl.key] need each other: set both or neither")
	}
	return nil
}

// Declared reports whether the settings say how this node finds or forms its cluster.
func (s Settings) Declared() bool {
	return len(s.InitialMasterNodes) > 0 || len(s.SeedHosts) > 0 || s.HasJoinSecret()
}

// checkFormation checks that settings that need each other are set together.
func (s *Settings) checkFormation() error {
	switch {
	case s.JoinSecretFile != "" && s.JoinSecret.Reveal() != "":
		return errors.New("settings [cluster.join_secret] and [cluster.join_secret_file] cannot be used together: set only one, preferably the file")
	case len(s.InitialMasterNodes) > 0 && len(s.SeedHosts) == 0:
		return errors.New("setting [cluster.initial_master_nodes] needs [discovery.seed_hosts]: where the nodes of the list find each other")
	case len(s.InitialMasterNodes) > 0 && !s.HasJoinSecret():
		return errors.New("setting [cluster.initial_master_nodes] needs [cluster.join_secret_file] (or [cluster.join_secret]): nodes with the same secret form one cluster")
	}
	return nil
}

// completeSeedHosts adds this node's own port to hosts without one: most nodes of a cluster
// use the same port.
func (s *Settings) completeSeedHosts() {
	port := s.TransportPort
	if port == 0 {
		port = 9300
	}
	for i, h := range s.SeedHosts {
		if strings.HasSuffix(h, ":") {
			s.SeedHosts[i] = h + strconv.Itoa(port)
		}
	}
}
