package dnstest

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

const serverIP = "127.0.0.53"

// Server is a DNS server. It responds with "no such host" for every name that was not added.
type Server struct {
	mu      sync.Mutex
	names   map[string]netip.Addr // each name ends with a dot
	last    netip.Addr            // the address that Add has last chosen
	silent  bool
	failing string // see Fail
}

func serve(t *testing.T) *Server {
	socket, err := net.ListenPacket("udp", serverIP+":53")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	s := &Server{names: map[string]netip.Addr{}, last: netip.MustParseAddr("127.0.1.0")}
	go func() {
		for query := make([]byte, 1500); ; {
			n, from, err := socket.ReadFrom(query)
			if err != nil {
				return
			}
			if response := s.respond(query[:n]); response != nil {
				_, _ = socket.WriteTo(response, from) // the client asks again
			}
		}
	}()
	return s
}

// Add points a name, such as node0.jeton.test, at a loopback address that no name has had before, and returns
// that address.
func (s *Server) Add(name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last = s.last.Next()
	s.names[name+"."] = s.last
	return s.last.String()
}

// Remove deletes a name.
func (s *Server) Remove(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.names, name+".")
}

// Configure replaces the search list and the options in the story's private resolv.conf. Call it before any lookup.
func (s *Server) Configure(t *testing.T, lines string) {
	if err := os.WriteFile(filepath.Join(os.Getenv(insideEnv), "resolv.conf"), []byte("nameserver "+serverIP+"\n"+lines+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}

// Fail makes the server respond with SERVFAIL to the A queries below one domain. The domain "" ends the failure.
func (s *Server) Fail(domain string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failing = domain
}

// Silence makes the server drop all queries, so that lookups hang until their timeout.
func (s *Server) Silence() { s.setSilent(true) }

// Resume ends the silence.
func (s *Server) Resume() { s.setSilent(false) }

func (s *Server) setSilent(silent bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.silent = silent
}

// respond returns nil to drop the query.
func (s *Server) respond(query []byte) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	var m dnsmessage.Message
	if s.silent || m.Unpack(query) != nil || len(m.Questions) != 1 {
		return nil
	}
	m.Response, m.Authoritative, m.RecursionAvailable = true, true, true
	q := m.Questions[0]
	if q.Type == dnsmessage.TypeA && strings.HasSuffix(q.Name.String(), "."+s.failing+".") {
		m.RCode = dnsmessage.RCodeServerFailure
	} else if address, found := s.names[q.Name.String()]; !found {
		m.RCode = dnsmessage.RCodeNameError
	} else if q.Type == dnsmessage.TypeA {
		m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: address.As4()}}}
	}
	response, _ := m.Pack() // nil after an error
	return response
}
