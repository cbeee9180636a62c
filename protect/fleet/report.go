package fleet

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"slices"
	"strings"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/text/safetext"
	"jeton/protect/lending"
	"jeton/protect/outage"
)

// The values of an Instance's Kind, State, Trusts and Problem.
const (
	Guard, Proxy, Node, Cluster               = "guard", "proxy", "node", "cluster"
	Connected, Lost, Forgotten                = "connected", "lost", "forgotten"
	TrustsPrevious, TrustsCurrent, TrustsNext = "previous", "current", "next"
	TrustsOther, TrustsUnknown                = "other", "unknown"
	NotAdmitted, NotRenewing, Failing         = "not_admitted", "not_renewing", "failing"
	NoCertificate, NoAutoTLS                  = "no_certificate", "no_auto_tls"
)

const (
	// MaxPorts bounds the services in a proxy's report.
	MaxPorts = 1000
	// maxCAs is several times the certificates that an operating system trusts.
	maxCAs = 1000
	// These bound what a process says about itself, in characters.
	maxHost, maxVersion = 100, 50
)

// EnrollmentValidity is how long a machine's enrollment string works, unless its creator chooses a time.
const EnrollmentValidity = time.Hour

// ProxyReport is the body of POST /_jeton/fleet/proxy/{namespace}/{name}. Its first fields are as in a
// lending.Request.
type ProxyReport struct {
	Instance string        `json:"instance"`
	Name     string        `json:"name"`
	About    lending.About `json:"about"`
	Leaving  bool          `json:"leaving"`
	// Services has a problem or "" for each service that it has a port for.
	Services map[string]string `json:"services"`
}

// idOf derives an id from a secret of the process, so that nobody else can report in its name.
func idOf(kind, account, secret string) string {
	digest := sha256.Sum256([]byte(kind + " " + account + " " + secret))
	return strings.ToLower(base32.StdEncoding.EncodeToString(digest[:10])[:12])
}

// GuardID returns the id of a guard. The protocol lets a guard omit its instance, and each of its sessions
// then has a different id.
func GuardID(service, instance, session string) string {
	if instance == "" {
		return sessionID(service, outage.SessionDigest(session))
	}
	return idOf(Guard, service, instance)
}

func sessionID(service, row string) string { return idOf("session", service, row) }

// Host returns the name that a process has stated, in a form that is safe in any sentence or command.
func Host(stated string) string { return clean(stated, maxHost) }

func clean(stated string, limit int) string {
	return strings.Map(func(r rune) rune {
		if 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune(".-_:+/[]", r) {
			return r
		}
		return '_'
	}, fmt.Sprintf("%.*s", limit, safetext.Redact(stated)))
}

// problemOf allows only known words, because each one puts a sentence into the status of administrators.
func problemOf(stated string) string {
	for _, known := range []string{"", NotAdmitted, NotRenewing} {
		if stated == known {
			return known
		}
	}
	return Failing
}

// clusterCAs returns the fingerprints of the CA that signs, and of the one that is about to, if any.
func clusterCAs(state *fsm.State) (current, next string) {
	if ca := state.CA(); ca != nil {
		current, _ = peer.FingerprintPEM([]byte(ca.Certificate)) // it was checked before it was stored
	}
	if rotation := state.CARotation(); rotation.Next != nil {
		next = rotation.Fingerprint
	}
	return current, next
}

// describe returns a function that copies a description into a process. about may be nil.
func (k *Keeper) describe(name string, about *lending.About, ports map[string]string) func(*Process) {
	host := Host(name)
	if about == nil {
		return func(p *Process) { p.Host = cmp.Or(host, p.Host) }
	}
	current, next := clusterCAs(k.cfg.State())
	stated := about.CAs[:min(len(about.CAs), maxCAs)]
	trusted := func(cas ...string) []string {
		return slices.DeleteFunc(slices.Clone(cas), func(ca string) bool { return ca == "" || !slices.Contains(stated, ca) })
	}
	version, nodes := clean(about.Version, maxVersion), published(k.cfg.State(), about.Nodes)
	failures := failuresOf(ports, about.Failures)
	port, loopback := listenerOf(about.Listen)
	return func(p *Process) {
		p.Host, p.Version, p.Problem, p.Described, p.NoCAFile = host, version, problemOf(about.Problem), true, about.NoCAFile
		p.NodeAddresses, p.Failures, p.Port, p.Loopback = nodes, failures, port, loopback
		earlier := p.CAs
		if p.CAs = trusted(current, next); len(p.CAs) == 0 {
			p.CAs = trusted(earlier...) // the state has forgotten that CA, but a connection that it has verified can last
		}
	}
}

// published returns Instance.NodeAddresses. It has only text from the state, whatever a process has stated.
func published(state *fsm.State, stated []string) string {
	var addresses []string
	for m := range state.Members() {
		if slices.ContainsFunc(stated, func(address string) bool { return strings.EqualFold(address, m.HTTPAddress) }) {
			addresses = append(addresses, m.HTTPAddress)
		}
	}
	slices.Sort(addresses)
	return strings.Join(addresses, ",")
}

// NoteGuard records a guard's request, whose Session is also set if it has just opened that. problem is what the
// node has found wrong with the guard, or "".
func (k *Keeper) NoteGuard(service, address string, r lending.Request, authenticated bool, problem string) {
	if r.Instance == "" && r.Session == "" {
		return
	}
	service = strings.Clone(service)
	contact := Process{ID: GuardID(service, r.Instance, r.Session), Kind: Guard, Account: service, Address: address, Ports: map[string]string{service: problem}}
	describe, changed := k.describe(r.Name, r.About, contact.Ports), false
	k.note(contact, authenticated, func(p *Process) {
		changed = r.Leaving || p.Session == ""
		if describe(p); r.Session != "" {
			p.Session = outage.SessionDigest(r.Session)
		}
		if !r.End { // such a message has no TLS part, so the previous problem stays
			p.Ports = contact.Ports
		}
		p.Left = r.Leaving
	})
	if changed {
		select {
		case k.wake <- struct{}{}:
		default:
		}
	}
}

// NoteProxy records a report of the account's proxy. The caller has checked the names of its services.
func (k *Keeper) NoteProxy(account, address string, r ProxyReport) {
	ports := make(map[string]string, len(r.Services))
	for service, problem := range r.Services {
		ports[service] = problemOf(problem)
	}
	describe := k.describe(r.Name, &r.About, ports)
	k.note(Process{ID: idOf(Proxy, account, r.Instance), Kind: Proxy, Account: strings.Clone(account), Address: address}, true, func(p *Process) {
		describe(p)
		p.Ports, p.Left = ports, r.Leaving
	})
}

// trusts returns Instance.Trusts.
func (p *Process) trusts(current, next string) string {
	switch {
	case slices.Contains(p.CAs, next):
		return TrustsNext
	case p.Described && len(p.CAs) == 0:
		return TrustsOther
	case p.Described && !slices.Contains(p.CAs, current):
		return TrustsPrevious
	case p.Described && !p.NoCAFile:
		return TrustsCurrent
	}
	return TrustsUnknown
}
