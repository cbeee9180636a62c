package security

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	mathrand "math/rand/v2"
	"sync/atomic"

	"jeton/fsm"
	"jeton/internal/freshness"
	"jeton/security/rolefile"
	"jeton/security/tokenfile"
	"jeton/security/userfile"
)

// Most requests repeat an earlier one with the same credential. Their answers are kept, together
// with everything that led to them, so that repeating one costs a hash and a look-up.

// Basis is what this node decides from: the state and its own files. None of them is ever changed
// in place.
type Basis struct {
	state *fsm.State
	files files
}

// Basis returns the current state and files.
func (s *Service) Basis() Basis { return Basis{s.state.Current(), s.directory.current()} }

type files struct {
	tokens *tokenfile.Tokens
	users  *userfile.Users
	roles  *rolefile.Roles
}

func (d *directory) current() files {
	return files{d.files.Current(), d.fileUsers.Current(), d.fileRoles.Current()}
}

// repeated has the kept answers.
type repeated struct {
	key    [sha256.Size]byte // makes the digests useless to other processes
	latest atomic.Pointer[keptAnswers]
}

// keptAnswers depend on these rights and files. Their number is limited: a request has few possible
// places, and once they are taken, it replaces another.
type keptAnswers struct {
	rights fsm.Rights
	files  files
	places [512]places
}

type places [8]atomic.Pointer[keptAnswer]

type keptAnswer struct {
	request [sha256.Size]byte
	token   *fsm.ServiceToken // nil: the credential is among the rights and files
	packed  fsm.PackedToken   // the same token
	expires int64             // in Unix milliseconds; 0: never
	answer  any
}

func newRepeated() *repeated {
	r := new(repeated)
	_, _ = rand.Read(r.key[:])
	return r
}

// digest returns false if the request is too long to be kept.
func (r *repeated) digest(request []string) (sum [sha256.Size]byte, ok bool) {
	var room [1024]byte
	text := append(room[:0], r.key[:]...)
	for _, part := range request {
		if len(text)+len(part) >= len(room) {
			return sum, false
		}
		text = append(append(text, part...), 0)
	}
	return sha256.Sum256(text), true
}

func (k *keptAnswers) placesOf(request [sha256.Size]byte) *places {
	return &k.places[binary.LittleEndian.Uint64(request[:])%uint64(len(k.places))]
}

// find returns nil if there is no answer to the request.
func (p *places) find(request [sha256.Size]byte) *keptAnswer {
	for i := range p {
		if kept := p[i].Load(); kept == nil || kept.request == request {
			return kept
		}
	}
	return nil
}

func (p *places) put(answer *keptAnswer) {
	for i := range p {
		if kept := p[i].Load(); kept == nil || kept.request == answer.request {
			p[i].Store(answer)
			return
		}
	}
	p[mathrand.N(len(p))].Store(answer)
}

// Remember keeps the answer to a request for Recall. The request is everything that the answer
// depends on, the credential included. basis is from before the caller was authenticated: if it
// is still the same, the answer was made from it.
func (s *Service) Remember(basis Basis, who Identity, answer any, request ...string) {
	sum, ok := s.repeated.digest(request)
	if !ok || who.secret == nil || s.Basis() != basis {
		return // without a secret, the credential is an access token
	}
	kept := &keptAnswer{request: sum, expires: who.Expires, answer: answer}
	if who.byToken {
		if kept.token, ok = basis.state.ServiceToken(who.Username, who.Token.Name); !ok {
			return
		}
		kept.packed = basis.state.PackedToken(who.Username, who.Token.Name)
	}
	all := s.repeated.latest.Load()
	if all == nil || all.rights != basis.state.Rights() || all.files != basis.files {
		all = &keptAnswers{rights: basis.state.Rights(), files: basis.files}
		s.repeated.latest.Store(all)
	}
	all.placesOf(sum).put(kept)
}

// Recall returns the kept answer to a request, if this node holds a lease and would accept the
// credential and give the same answer now. Otherwise it returns nil; also if the audit log
// records such requests.
func (s *Service) Recall(request ...string) any {
	all := s.repeated.latest.Load()
	sum, ok := s.repeated.digest(request)
	if !ok || all == nil || s.audit.recordsSuccess() {
		return nil
	}
	kept, now := all.placesOf(sum).find(sum), s.now()
	if kept == nil || kept.expires != 0 && kept.expires <= now.UnixMilli() {
		return nil
	}
	read := freshness.Now(s.replica, func(v view) (bool, error) {
		if v.Rights() != all.rights || s.directory.current() != all.files {
			return false, nil
		}
		if kept.token == nil {
			return true, nil
		}
		return v.Holds(kept.packed), nil
	})
	if read != freshness.ByLease {
		return nil
	}
	if kept.token != nil {
		s.uses.note(kept.token, now)
	}
	return kept.answer
}

// forget drops all kept answers.
func (r *repeated) forget() { r.latest.Store(nil) }
