package httpapi

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"jeton/fsm"
)

// BenchmarkCredentials lists 100,000 tokens of one account.
func BenchmarkCredentials(b *testing.B) {
	w := newWorld()
	for i := range 100_000 {
		entry, err := fsm.Encode(fsm.Proposal{ID: fmt.Sprint(i), Seen: w.log.state.Index(), Command: &fsm.CreateServiceToken{
			Token: fsm.ServiceToken{Account: "elastic/kibana", Name: fmt.Sprint("token-", i), Creator: fsm.Creator{Principal: "elastic", Realm: "reserved"}},
		}})
		must(err)
		must(w.log.state.Apply(w.log.state.Index()+1, entry))
	}
	h := New(Config{Security: w.Service, Admin: w.admin})
	for _, query := range []string{"", "?detail", "?pretty"} {
		b.Run(query, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				request := httptest.NewRequest(http.MethodGet, "/_security/service/elastic/kibana/credential"+query, nil)
				request.Header.Set("Authorization", asElastic)
				h.ServeHTTP(&discard{header: http.Header{}}, request)
			}
		})
	}
}

// discard is a client that only counts.
type discard struct {
	header http.Header
	bytes  int
}

func (d *discard) Header() http.Header { return d.header }
func (d *discard) WriteHeader(int)     {}
func (d *discard) Write(p []byte) (int, error) {
	d.bytes += len(p)
	return len(p), nil
}

// BenchmarkGateway is a check as the generated configurations ask for it, without a network.
func BenchmarkGateway(b *testing.B) {
	h := handlerOf(newWorld())
	for name, authorization := range map[string]string{
		"service token": known("Bearer $worker"),
		"access token":  known("Bearer $access"),
		"password":      strings.TrimPrefix(basicHeader("git", "$worker"), "Authorization: "),
	} {
		b.Run(name, func(b *testing.B) {
			request := httptest.NewRequest(http.MethodGet, gatewayPath+"/", nil)
			request.Header = http.Header{"Authorization": {authorization}, requireHeader: {"role=viewer,superuser,editor&users=true"}}
			b.ReportAllocs()
			for b.Loop() {
				client := &discard{header: http.Header{}}
				if h.ServeHTTP(client, request); client.header["Remote-User"] == nil {
					b.Fatal("refused")
				}
			}
		})
	}
}
