package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"jeton/client/sleep"
	"jeton/internal/integrity"
)

// A node that starts before its volume is mounted takes the empty mount point for a fresh data directory. Once the
// volume is there, the node must leave it alone and exit, so that the next start uses the volume's identity.

var errSuperseded = errors.New("now has the files of a different node, probably because its volume was mounted late; start this node again to use those files")

// checkOwnDirectory returns errSuperseded if the identityFile is not the one that this node has read or written.
func (id *identity) checkOwnDirectory() error {
	id.mu.Lock()
	defer id.mu.Unlock()
	return id.checkOwnDirectoryLocked()
}

func (id *identity) checkOwnDirectoryLocked() error {
	found, _ := integrity.ReadJSON[struct{ ID string }](id.path(identityFile)) // a missing or damaged file names nobody
	if found.ID != "" && found.ID != id.stored && found.ID != id.ID {
		return fmt.Errorf("path.data (%s) %w", id.dir, errSuperseded)
	}
	return nil
}

// runStartup ends the startup, which may wait for other nodes indefinitely, once the directory is superseded.
func (n *Node) runStartup(ctx context.Context, how startup, peers net.Listener) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		for sleep.For(ctx, time.Second) {
			if err := n.id.checkOwnDirectory(); err != nil {
				cancel(err)
			}
		}
	}()
	err := how.run(ctx, peers)
	if cause := context.Cause(ctx); err != nil && errors.Is(cause, errSuperseded) {
		return cause
	}
	return err
}
