package client

import (
	"context"
	"math/rand/v2"
	"time"

	"jeton/client/sleep"
)

const (
	// maxBackoff lets a guard find a cluster that has returned within ten seconds.
	maxBackoff = 5 * time.Second
	// calmAfter is how long a session must last before a timeout means a dead node again.
	calmAfter = 30 * time.Second
)

// backoff keeps a crowd of guards from holding down nodes that are only slow. A request that times out
// loses its connection, and the handshakes that follow cost the nodes far more than a renewal, which makes
// more requests time out. So a guard that has had trouble adds its backoff to its timeouts and pauses.
// Callers do not wait for that, because a guard without a lease asks any node.
type backoff time.Duration

// afterTimeout returns the backoff for a guard that has given up waiting for a node.
func (b backoff) afterTimeout() backoff { return max(b.doubled(), backoff(maxBackoff/2)) }

// doubled returns the backoff for a guard that has tried all nodes in vain.
func (b backoff) doubled() backoff { return min(max(2*b, backoff(retryPause)), backoff(maxBackoff)) }

// extend lengthens a timeout.
func (b backoff) extend(timeout time.Duration) time.Duration { return timeout + time.Duration(b) }

// pause waits for a random time, so that the guards do not all return at once.
func (b backoff) pause(ctx context.Context) { sleep.For(ctx, retryPause+rand.N(b.extend(1))) }
