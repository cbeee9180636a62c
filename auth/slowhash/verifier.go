// Package slowhash computes the slow hashes of passwords and file tokens, and shares the CPU fairly
// among those who ask for them.
package slowhash

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"jeton/model/token"
)

// ErrOverloaded: a queue is full; nothing happened.
var ErrOverloaded = errors.New("too many requests are waiting at this node; nothing was decided or changed: retry, or ask another node")

// Verifier compares secrets with slow hashes. It prevents clients that guess secrets from
// using up the CPU or delaying others:
//
//   - A secret that was correct once is verified again with one keyed hash. The
//     cache is keyed by the stored hash, so it is never outdated.
//   - The latest wrong secrets are remembered too.
//   - All others are hashed on at most half of the cores. Requests for one
//     name from one source share a queue, which computes one hash at a
//     time, and the queues of one source together use no more than the
//     available slots. So a client that guesses only delays itself.
//   - An unknown name waits and costs a hash like a known one. But if many
//     requests of a source wait, it only waits as long as a hash takes and
//     uses no slot, so that invented names do not delay existing users.
type Verifier struct {
	source func(context.Context) string
	key    []byte        // of the MACs; random, so that the cache is useless to other processes
	slots  chan struct{} // hashes under way; served in the order of arrival

	mu     sync.Mutex
	proven map[string][sha256.Size]byte // stored hash → MAC of its secret
	wrong  recent
	queues map[queueKey]*hashQueue
	// flights are the pairs of hash and secret that are being verified. Concurrent
	// requests with the same pair wait for one result.
	flights map[[sha256.Size]byte]chan struct{}

	lastHash atomic.Int64 // duration of the latest hash, in nanoseconds
	sheds    struct{ source, node atomic.Uint64 }
}

// Sheds returns how many requests got ErrOverloaded because a source's queue or the whole node was full.
func (v *Verifier) Sheds() (source, node uint64) { return v.sheds.source.Load(), v.sheds.node.Load() }

// Load returns how many requests are in the queues of names, and how many wrong secrets are remembered.
func (v *Verifier) Load() (waiting, wrong int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for key, l := range v.queues {
		if key.name != "" {
			waiting += l.waiting
		}
	}
	return waiting, len(v.wrong.ring)
}

const (
	maxProven = 100_000 // hashes; a node's file realistically holds a handful
	maxWrong  = 8192
	// maxWaiting limits a queue, and so how long a correct secret waits at its first use
	// behind wrong ones for the same name from the same source, such as a proxy.
	maxWaiting = 256
	// maxBacklog is how many requests of a source may wait for each slot before unknown
	// names no longer use a slot.
	maxBacklog = 4
	// maxQueues is larger than the number of clients that a node serves at a time.
	maxQueues = 1 << 15
)

// queueKey identifies a queue; with an empty name, the queue of a whole source.
type queueKey struct{ name, source string }

type hashQueue struct {
	turn    chan struct{} // has a value for each hash of this queue that is being computed
	waiting int
}

// NewVerifier returns a Verifier. source names the machine or network that a request comes from.
func NewVerifier(source func(context.Context) string) *Verifier {
	key := make([]byte, sha256.Size)
	_, _ = rand.Read(key)
	return &Verifier{
		source: source,
		key:    key,
		slots:  make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
		proven: map[string][sha256.Size]byte{},
		wrong:  recent{max: maxWrong},
		queues: map[queueKey]*hashQueue{},

		flights: map[[sha256.Size]byte]chan struct{}{},
	}
}

// Verify reports whether the secret matches the hash. name identifies the user or token;
// it must not be empty. ErrOverloaded means that the secret was not checked.
func (v *Verifier) Verify(ctx context.Context, name string, h token.Hash, secret token.Secret) (bool, error) {
	if !h.Slow() {
		return h.Verify(secret), nil
	}
	return v.check(ctx, attempt{name, h, secret, false})
}

// Refuse takes as long for an unknown name as verify for a wrong secret; h is a hash that
// no secret matches. ErrOverloaded is as from verify.
func (v *Verifier) Refuse(ctx context.Context, name string, h token.Hash, secret token.Secret) error {
	_, err := v.check(ctx, attempt{name, h, secret, true})
	return err
}

// attempt is a secret to compare with a slow hash.
type attempt struct {
	name    string
	hash    token.Hash
	secret  token.Secret
	unknown bool // the name is unknown
}

func (v *Verifier) check(ctx context.Context, a attempt) (bool, error) {
	stored, mac := a.hash.Text(), v.mac(a.hash, a.secret)
	for {
		right, known, flight, mine := v.recall(stored, mac)
		switch {
		case known:
			return right, nil
		case mine:
			defer v.land(mac, flight)
			right, err := v.decide(ctx, a)
			if err == nil {
				v.remember(stored, mac, right)
			}
			return right, err
		}
		select {
		case <-flight: // verified or cancelled: check the cache again
		case <-ctx.Done():
			return false, ErrOverloaded
		}
	}
}

// decide waits for its turn and verifies the secret.
func (v *Verifier) decide(ctx context.Context, a attempt) (bool, error) {
	leave, err := v.enter(ctx, queueKey{a.name, v.source(ctx)}, 1, maxWaiting)
	if err != nil {
		return false, err
	}
	defer leave()
	right, hashed, err := v.compute(ctx, a)
	if err == nil && !hashed {
		err = v.pretend(ctx)
	}
	return right, err
}

// compute computes the hash, unless the name is unknown and the source has a backlog.
func (v *Verifier) compute(ctx context.Context, a attempt) (right, hashed bool, err error) {
	// Each queue has at most one request here, so maxQueues is never exceeded.
	leave, err := v.EnterSlot(ctx)
	if err != nil {
		return false, false, err
	}
	defer leave()
	if a.unknown && v.hasBacklog(v.source(ctx)) {
		return false, false, nil
	}
	start := time.Now()
	right = a.hash.Verify(a.secret)
	v.lastHash.Store(int64(time.Since(start)))
	return right, true, nil
}

// pretend waits as long as a hash takes.
func (v *Verifier) pretend(ctx context.Context) error {
	timer := time.NewTimer(time.Duration(v.lastHash.Load()))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ErrOverloaded
	}
}

func (v *Verifier) hasBacklog(source string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	l, ok := v.queues[queueKey{"", source}]
	return ok && l.waiting > maxBacklog*cap(v.slots)
}

// EnterSlot waits for the source's turn and then for a slot.
func (v *Verifier) EnterSlot(ctx context.Context) (leave func(), err error) {
	leaveSource, err := v.enter(ctx, queueKey{"", v.source(ctx)}, cap(v.slots), maxQueues)
	if err != nil {
		return nil, err
	}
	select {
	case v.slots <- struct{}{}:
		return func() { <-v.slots; leaveSource() }, nil
	case <-ctx.Done():
		leaveSource()
		return nil, ErrOverloaded
	}
}

// Hash hashes a new secret for a name. It waits in the same queues as verify, so a user
// who keeps changing their password does not delay others.
func (v *Verifier) Hash(ctx context.Context, name string, a token.Algorithm, secret token.Secret) (token.Hash, error) {
	leaveName, err := v.enter(ctx, queueKey{name, v.source(ctx)}, 1, maxWaiting)
	if err != nil {
		return token.Hash{}, err
	}
	defer leaveName()
	leave, err := v.EnterSlot(ctx)
	if err != nil {
		return token.Hash{}, err
	}
	defer leave()
	return a.Hash(secret)
}

// mac returns the key for a pair of stored hash and secret. The result never leaves the process, so
// a keyed hash does as well as an HMAC, and allocates nothing.
func (v *Verifier) mac(h token.Hash, secret token.Secret) [sha256.Size]byte {
	text := append(append(make([]byte, 0, 256), v.key...), h.Text()...)
	return sha256.Sum256(append(append(text, 0), secret.Reveal()...))
}

// recall returns the cached result for the pair. If there is none, it returns the flight
// that verifies the pair; mine means that the caller must carry it out.
func (v *Verifier) recall(stored string, mac [sha256.Size]byte) (right, known bool, flight chan struct{}, mine bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if proven, ok := v.proven[stored]; ok && hmac.Equal(proven[:], mac[:]) {
		return true, true, nil, false
	}
	if v.wrong.has(mac) {
		return false, true, nil, false
	}
	flight, ok := v.flights[mac]
	if !ok {
		flight = make(chan struct{})
		v.flights[mac] = flight
	}
	return false, false, flight, !ok
}

func (v *Verifier) land(mac [sha256.Size]byte, flight chan struct{}) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.flights, mac)
	close(flight)
}

func (v *Verifier) remember(stored string, mac [sha256.Size]byte, right bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !right {
		v.wrong.add(mac)
		return
	}
	if len(v.proven) >= maxProven {
		clear(v.proven) // mostly outdated hashes; those in use are added again
	}
	v.proven[stored] = mac
}

// Forget drops the cached secret of a stored hash.
func (v *Verifier) Forget(h token.Hash) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.proven, h.Text())
}

// ForgetAll clears the cache.
func (v *Verifier) ForgetAll() {
	v.mu.Lock()
	defer v.mu.Unlock()
	clear(v.proven)
	v.wrong = recent{max: v.wrong.max}
}

// enter waits for a turn in the queue, which runs up to room requests at a time and holds
// up to limit.
func (v *Verifier) enter(ctx context.Context, key queueKey, room, limit int) (leave func(), err error) {
	v.mu.Lock()
	l, ok := v.queues[key]
	if !ok {
		l = &hashQueue{turn: make(chan struct{}, room)}
	}
	if l.waiting >= limit {
		v.mu.Unlock()
		v.sheds.source.Add(1)
		return nil, ErrOverloaded
	}
	if !ok && len(v.queues) >= maxQueues {
		v.mu.Unlock()
		v.sheds.node.Add(1)
		return nil, ErrOverloaded
	}
	v.queues[key] = l
	l.waiting++
	v.mu.Unlock()
	select {
	case l.turn <- struct{}{}:
		return func() { <-l.turn; v.exit(key, l) }, nil
	case <-ctx.Done():
		v.exit(key, l)
		return nil, ErrOverloaded
	}
}

func (v *Verifier) exit(key queueKey, l *hashQueue) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if l.waiting--; l.waiting == 0 {
		delete(v.queues, key)
	}
}

// recent is a set of limited size that drops the oldest element.
type recent struct {
	max  int
	set  map[[sha256.Size]byte]struct{}
	ring [][sha256.Size]byte
	next int
}

func (r *recent) has(k [sha256.Size]byte) bool {
	_, ok := r.set[k]
	return ok
}

func (r *recent) add(k [sha256.Size]byte) {
	if r.has(k) {
		return // a second place in the ring would drop it too early
	}
	if r.set == nil {
		r.set = make(map[[sha256.Size]byte]struct{}, r.max)
	}
	if len(r.ring) < r.max {
		r.ring = append(r.ring, k)
	} else {
		delete(r.set, r.ring[r.next])
		r.ring[r.next] = k
		r.next = (r.next + 1) % r.max
	}
	r.set[k] = struct{}{}
}
