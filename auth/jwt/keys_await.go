package jwt

import (
	"context"
	"fmt"
	"time"

	"jeton/fsm"
)

// Await has the leader fetch an issuer's keys, and waits until this node's state has the result of a fetch that
// began after the call. It does not wait for other nodes. The error is written for an administrator. It is nil if
// the issuer was deleted meanwhile, or got pasted keys.
func (k *KeyKeeper) Await(ctx context.Context, name string) error {
	if !k.started.Load() { // a Service without KeepKeys never fetches
		return nil
	}
	patience := 2 * fetchTimeout
	if deadline, limited := ctx.Deadline(); limited { // leave the caller time for the barrier
		patience = min(patience, time.Until(deadline)*2/3)
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var first *fsm.Issuer
	for {
		issuer, there := k.state.Current().Issuer(name)
		switch {
		case !there || issuer.Pasted:
			return nil
		case first == nil || issuer.ID != first.ID || issuer.ETag() != first.ETag() || issuer.Version < first.Version:
			first = issuer // only fetches may count below
		case issuer.Version > first.Version && issuer.FetchError != "":
			return fmt.Errorf("the leader cannot get the keys of %s, and keeps trying: %s", name, issuer.FetchError)
		case issuer.Version > first.Version+1:
			// The first fetch may have begun before the platform withdrew a key. The second began after the
			// first was recorded, because a fetch counts only for the version that it has read.
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("the leader has not fetched the keys of %s yet; see the result with `jeton issuer show %[1]s`", name)
		}
		k.FetchNow(name)
		k.awaitChange(ctx, issuer)
	}
}

// awaitChange waits for another version of the issuer. It gives up after a tick, because a request can be lost.
func (k *KeyKeeper) awaitChange(ctx context.Context, known *fsm.Issuer) {
	ctx, cancel := context.WithTimeout(ctx, keyTick)
	defer cancel()
	for {
		state := k.state.Current()
		issuer, there := state.Issuer(known.Name)
		if !there || issuer.Version != known.Version || k.state.Wait(ctx, state.Index()+1) != nil {
			return
		}
	}
}
