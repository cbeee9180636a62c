package gateways

import (
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	generator "jeton/model/gateway"
	"jeton/node/nodetest"
)

// unknownHost ends a label with a hyphen, so Go's resolver refuses it without a query.
const unknownHost = "gone-.example"

// newDNSServer knows only one name, whose address is 127.0.0.1.
func newDNSServer(t *testing.T, known string) netip.AddrPort {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	go func() {
		for packet := make([]byte, 512); ; {
			n, peer, err := conn.ReadFrom(packet)
			var m dnsmessage.Message
			if err != nil || m.Unpack(packet[:n]) != nil {
				return
			}
			question := m.Questions[0]
			if m.Response = true; question.Name.String() != known+"." {
				m.RCode = dnsmessage.RCodeNameError
			} else if question.Type == dnsmessage.TypeA {
				header := dnsmessage.ResourceHeader{Name: question.Name, Class: question.Class, TTL: 60}
				m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}}}}
			}
			if response, err := m.Pack(); err == nil {
				_, _ = conn.WriteTo(response, peer)
			}
		}
	}()
	return netip.MustParseAddrPort(conn.LocalAddr().String())
}

func TestANameThatDoesNotResolveStopsNoOtherService(t *testing.T) {
	t.Setenv("RES_OPTIONS", "attempts:0") // the C library then asks no DNS server either
	s := newSite(t, 1, nodetest.Options{})
	upstream := newNamedService(t, "orders")
	eachProgram(t, func(t *testing.T, p program) {
		o := s.complete(services(
			s.putService(t, "shop/gone", "http://gone.example", "http://"+unknownHost+":8080", allowCI),
			s.putService(t, orders, "http://orders.example", upstream, allowCI),
		))
		if p.name == "nginx" {
			o.Services[1].Upstream = strings.Replace(upstream, "127.0.0.1", "orders", 1)
			o.Resolver = generator.Resolver{
				Servers:  []netip.AddrPort{newDNSServer(t, "orders.corp.example")},
				FullName: func(host string) string { return host + ".corp.example" },
			}
		} else { // nginx must know the names of all nodes
			o.Nodes = append(o.Nodes, "http://"+unknownHost+":9200")
		}
		g := p.start(t, nil, o)
		if r := g.at("gone.example").ask("GET", "/", "", bearer(s.ci)...); r.status < http.StatusInternalServerError {
			t.Errorf("the service without an address: %d %s", r.status, r.body)
		}
		const target = "/a%2Fb%20c?d=%26"
		g.at("orders.example").ask("GET", target, "", bearer(s.ci)...).shows(t, "the other service", "orders orders.example "+target)
	})
}
