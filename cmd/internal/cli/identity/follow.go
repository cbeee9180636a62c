package identity

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
)

const (
	// checkEvery is below the client's idle timeout, so a check costs the node no TLS handshake.
	checkEvery   = time.Minute
	checkTimeout = 8 * time.Second
	// linger is how long a finished job waits for the addresses, some of which a firewall may hide.
	linger = time.Second
)

var errCannotReplace = errors.New("cannot be replaced, so this machine will fail after the CA or the nodes are replaced")

// A snapshot has the contents of the files that describe a directory's cluster. An absent file is "".
type snapshot struct{ dir, urls, cas, record string }

func takeSnapshot(dir string) (s snapshot, err error) {
	read := func(name string) string {
		data, failure := localfile.ReadOrAbsent(filepath.Join(dir, name))
		err = errors.Join(err, failure)
		return string(data)
	}
	recorded, _ := localfile.Read(filepath.Join(dir, recordFile)) // the directory works without it
	s = snapshot{dir, read(urlFile), read(caFile), string(recorded)}
	return s, err
}

// trusted returns the CAs for cli.Program.ClientAt.
func (s snapshot) trusted() []byte {
	if s.cas == "" {
		return nil
	}
	cas, err := localfile.PEM([]byte(s.cas))
	if err != nil {
		return []byte{} // nil would stand for the system's CAs
	}
	return cas
}

// ifUnchanged calls write unless the directory differs from the snapshot, and reports whether write has succeeded.
// So what one cluster has said never overwrites an enrollment in a different cluster.
func (s snapshot) ifUnchanged(write func() error) (written bool, err error) {
	unlock, _, err := localfile.LockForEdit(filepath.Join(s.dir, tokenFile))
	if err != nil {
		return false, err
	}
	defer unlock()
	if now, err := takeSnapshot(s.dir); err != nil || now != s {
		return false, err
	}
	err = write()
	return err == nil || errors.Is(err, localfile.ErrNotDurable), err
}

// replace gives a file of the directory new contents, and keeps its access rights.
func (f *Flag) replace(name string, data []byte) error {
	path := filepath.Join(f.path, name)
	err := localfile.WriteLike(path, path, data)
	if err != nil && !errors.Is(err, localfile.ErrNotDurable) {
		return fmt.Errorf("%s %w: %w", filepath.Join(f.dir, name), errCannotReplace, err)
	}
	return err
}

// Follow calls UpdateCA and UpdateAddresses until ctx ends. wait returns after that, and after the first attempt, so
// that a short job also follows its cluster.
func (f *Flag) Follow(ctx context.Context, p *cli.Program, c *client.Client, log *slog.Logger) (wait func()) {
	if f.dir == "" {
		return func() {}
	}
	failing := false
	update := func(forCA, forAddresses context.Context) {
		var warnings []string
		_, err := f.UpdateCA(forCA, c)             // the client logs a change
		if errors.Is(err, client.ErrUnavailable) { // the logins show an outage
			return
		} else if errors.Is(err, errCannotReplace) || errors.Is(err, localfile.ErrNotDurable) {
			warnings = append(warnings, err.Error())
		}
		if _, err := f.UpdateAddresses(forAddresses, p, c, func(warning string) { warnings = append(warnings, warning) }); err != nil {
			warnings = append(warnings, err.Error())
		}
		if warnings != nil && !failing && forAddresses.Err() == nil {
			log.Warn("cannot follow the cluster's CA or nodes", "error", strings.Join(warnings, "; "))
		}
		failing = warnings != nil
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		lingering, cancel := context.WithCancel(context.WithoutCancel(ctx))
		defer cancel()
		stop := context.AfterFunc(ctx, func() { time.AfterFunc(linger, cancel) })
		update(context.WithoutCancel(ctx), lingering)
		stop()
		for cli.Pause(ctx, checkEvery-rand.N(checkEvery/4)) { // machines that started together drift apart
			update(ctx, ctx)
		}
	}()
	return func() { <-done }
}
