package guard

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync/atomic"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// listenerTLS returns the TLS configuration of --listen, which is nil for plain HTTP.
func (g *process) listenerTLS(on machine.Machine) (config *tls.Config, stop func(), err error) {
	if g.tlsCert != "" {
		return followCertificate(on, g.tlsCert, g.tlsKey, g.log)
	}
	if g.tls != "" {
		config = servingTLS(g.guard.GetCertificate)
	}
	return config, func() {}, nil
}

func servingTLS(certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)) *tls.Config {
	return &tls.Config{GetCertificate: certificate, NextProtos: []string{"h2", "http/1.1"}}
}

// followCertificate loads a certificate, and loads it again whenever one of its files changes.
func followCertificate(on machine.Machine, certFile, keyFile string, log *slog.Logger) (config *tls.Config, stop func(), err error) {
	var current atomic.Pointer[tls.Certificate]
	load := func() error {
		certificate, certErr := localfile.ReadPEM(certFile)
		key, keyErr := localfile.ReadPEM(keyFile)
		if err := errors.Join(certErr, keyErr); err != nil {
			return err
		}
		pair, err := tls.X509KeyPair(certificate, key)
		if err == nil {
			current.Store(&pair)
		}
		return err
	}
	if err := load(); errors.Is(err, fs.ErrPermission) {
		return nil, nil, fmt.Errorf("--tls-cert and --tls-key: %w; let a group read the files and their directory, "+
			"and add the guard to that group, under systemd with SupplementaryGroups=; see docs/protect/own-certificates.md", err)
	} else if err != nil {
		return nil, nil, fmt.Errorf("--tls-cert and --tls-key: %w; give a PEM certificate and the private key that belongs to it", err)
	}
	reload := func([]byte) {
		if err := load(); err != nil {
			log.Warn("the previous certificate stays in use until --tls-cert and --tls-key are a valid pair", "error", err)
		}
	}
	certificates, keys := localfile.Follow(on, certFile, log, reload), localfile.Follow(on, keyFile, log, reload)
	config = servingTLS(func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return current.Load(), nil })
	return config, func() { certificates.Close(); keys.Close() }, nil
}
