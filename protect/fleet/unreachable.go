package fleet

import (
	"cmp"
	"hash/crc32"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"jeton/fsm"
	"jeton/protect/lending"
)

// CannotReach is the Problem of a guard or a proxy whose requests get no response.
const CannotReach = "cannot_reach_service"

const otherCause = "no_response"

// causes is closed, so that a report cannot put its own text into a finding.
var causes = map[string]string{
	"refused":       "the connection is refused",
	"dns":           "the host name does not resolve",
	"no_connection": "the connection times out or cannot be made",
	"tls":           "the TLS handshake fails",
	otherCause:      "no valid response arrives",
}

// CausePhrase says a cause in words.
func CausePhrase(cause string) string { return cmp.Or(causes[cause], causes[otherCause]) }

// Failure is what a node keeps of a lending.Failure.
type Failure struct {
	Cause string
	URL   uint32 // a checksum; zero if the process has its own address for the service
}

func checksum(address string) uint32 {
	if u, err := url.Parse(address); err == nil {
		address = u.String() // a proxy reports this spelling
	}
	return crc32.ChecksumIEEE([]byte(address))
}

// failuresOf keeps only the failures of a process's ports, which its budget bounds.
func failuresOf(ports map[string]string, stated map[string]lending.Failure) map[string]Failure {
	failures := map[string]Failure{}
	for service := range ports {
		if f := stated[service]; f.Cause != "" {
			if causes[f.Cause] == "" {
				f.Cause = otherCause
			}
			failures[service] = Failure{f.Cause, checksum(f.URL)}
		}
	}
	return failures
}

func isLoopback(host string) bool {
	return net.ParseIP(host).IsLoopback() || strings.EqualFold(host, "localhost")
}

// listenerOf returns zeros if a guard does not say where it listens.
func listenerOf(address string) (port int, loopback bool) {
	host, digits, _ := net.SplitHostPort(address)
	number, _ := strconv.ParseUint(digits, 10, 16)
	return int(number), isLoopback(host)
}

// serviceURLs returns Config.ServiceURL with a cache, because many proxies share an account.
func (k *Keeper) serviceURLs(state *fsm.State) func(service, account string) string {
	cached := map[[2]string]string{}
	return func(service, account string) string {
		key := [2]string{service, account}
		if _, known := cached[key]; !known {
			cached[key] = k.cfg.ServiceURL(state, service, account)
		}
		return cached[key]
	}
}

// foreignCallers returns the proxies of other namespaces that may call a service of the wanted namespaces. It includes
// healthy proxies, whose reports override older ones at other nodes.
func (k *Keeper) foreignCallers(all []*Process, wanted func(namespace string) bool) (callers []*Process) {
	urlOf, room := k.serviceURLs(k.cfg.State()), maxListed
	for _, p := range all {
		if p.Kind != Proxy || p.Silence >= proxySilence || wanted(namespaceOf(p.Account)) {
			continue
		}
		failures := map[string]Failure{}
		for service := range p.Ports {
			if room > 0 && wanted(namespaceOf(service)) && urlOf(service, p.Account) != "" {
				failures[service], room = p.Failures[service], room-1
			}
		}
		if len(failures) > 0 {
			callers = append(callers, &Process{ID: p.ID, Kind: Proxy, Account: p.Account, Left: p.Left, Silence: p.Silence, Failures: failures})
		}
	}
	return callers
}

// addUnreached sums up the failures of proxies. A failure counts against a service only if the service admits the
// proxy's account, and the proxy has tried the current url.
func (b *builder) addUnreached(scope Scope, urlOf func(service, account string) string) {
	found, guards := map[[2]string]Unreached{}, map[string][]*Process{}
	for _, p := range b.processes {
		if !p.connected() {
			continue
		}
		if p.Kind == Guard {
			guards[p.Account] = append(guards[p.Account], p)
			continue
		}
		for service, f := range p.Failures {
			if f.Cause == "" || !scope.Has(p.Account) && (f.URL == 0 || !scope.Has(service)) {
				continue
			}
			address := ""
			if f.URL != 0 {
				address = urlOf(service, p.Account)
			}
			if key := [2]string{service, address}; checksum(address) == f.URL {
				found[key] = Unreached{Service: service, URL: address, Accounts: with(found[key].Accounts, p.Account), Causes: with(found[key].Causes, f.Cause)}
			}
		}
	}
	for _, key := range slices.SortedFunc(maps.Keys(found), func(x, y [2]string) int { return slices.Compare(x[:], y[:]) }) {
		u := found[key]
		if u.Managed = u.URL != "" && scope.Has(u.Service); u.Managed {
			u.compareWith(guards[u.Service])
		}
		b.Unreached = append(b.Unreached, u)
	}
	for at, i := range b.Instances {
		if i.Cause != "" {
			b.Instances[at].Problem = cmp.Or(i.Problem, CannotReach)
		}
	}
}

// with adds a name to a sorted set, and keeps the first maxNamed.
func with(names []string, name string) []string {
	if at, has := slices.BinarySearch(names, name); !has {
		names = slices.Insert(names, at, name)
	}
	return names[:min(len(names), maxNamed)]
}

// compareWith notes how the listeners of all guards differ from the url.
func (u *Unreached) compareWith(guards []*Process) {
	to, err := url.Parse(u.URL)
	if err != nil || guards == nil {
		return
	}
	port, _ := strconv.Atoi(cmp.Or(to.Port(), map[string]string{"http": "80", "https": "443"}[to.Scheme]))
	u.Loopback = !isLoopback(to.Hostname()) && !slices.ContainsFunc(guards, func(g *Process) bool { return !g.Loopback })
	if u.Loopback || !slices.ContainsFunc(guards, func(g *Process) bool { return g.Port == port }) {
		u.GuardPort = slices.MinFunc(guards, func(x, y *Process) int { return x.Port - y.Port }).Port
	}
}
