package forward

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"sync/atomic"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// CAs are the certificates of --upstream-cacert. The zero value stands for the system's.
type CAs struct{ roots atomic.Pointer[x509.CertPool] }

// FollowCAs reads a file, and reads it again after each change until ctx ends. path may be empty.
func FollowCAs(ctx context.Context, on machine.Machine, path string, log *slog.Logger) (*CAs, error) {
	c := new(CAs)
	if path == "" {
		return c, nil
	}
	if err := c.load(path); err != nil {
		return nil, fmt.Errorf("--upstream-cacert: %w", err)
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return c, nil // a pipe, such as a shell's <(command), can be read only once
	}
	follower := localfile.Follow(on, path, log, func([]byte) {
		previous := c.roots.Load()
		if err := c.load(path); err != nil {
			log.Warn("cannot use --upstream-cacert, so its previous certificates stay in use; put the service's CAs into the file", "error", err)
		} else if c.roots.Load() != previous {
			log.Info("loaded the changed --upstream-cacert", "file", path)
		}
	})
	context.AfterFunc(ctx, follower.Close)
	return c, nil
}

func (c *CAs) load(path string) error {
	text, err := localfile.ReadPEM(path)
	switch roots := x509.NewCertPool(); {
	case err != nil:
		return err
	case !roots.AppendCertsFromPEM(text):
		return fmt.Errorf("%s contains no PEM certificate", path)
	case bytes.Count(text, []byte("-----BEGIN ")) > bytes.Count(text, []byte("-----END ")):
		return fmt.Errorf("%s has an incomplete certificate", path)
	case !roots.Equal(c.roots.Load()):
		c.roots.Store(roots)
	}
	return nil
}
