//go:build unix

package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// growthKinds say how to create the object with the number #, and which requests to measure.
var growthKinds = []struct {
	name, path, body string
	create           string // the path, if it is not that of the object
	few              int
	list, query, key string
}{
	{name: "accounts", few: 1000, path: "/_security/service/apps/a#", body: `{"roles":["viewer"]}`, list: "/_security/service?type=user_managed", query: "service", key: "username"},
	{name: "roles", few: 500, path: "/_security/role/r#", body: `{"cluster":["monitor"]}`, list: "/_security/role", query: "role", key: "name"},
	{name: "more-roles", few: 2000, path: "/_security/role/r#", body: `{"cluster":["monitor"]}`, list: "/_security/role", query: "role", key: "name"},
	{name: "users", few: 1000, path: "/_security/user/u#", body: `{"password_hash":"` + growthHash + `","roles":[]}`, list: "/_security/user", query: "user", key: "username"},
	{name: "privileges", few: 1000, path: "/_security/privilege/app#/read", create: "/_security/privilege", body: `{"app#":{"read":{"actions":["data:read"]}}}`, list: "/_security/privilege"},
	{name: "tokens", few: 1000, path: "/_security/service/apps/worker/credential/token/t#", list: "/_security/service/apps/worker/credential"},
}

const growthHash = "$2a$04$abcdefghijklmnopqrstuuAbCdEfGhIjKlMnOpQrStUvWxYz01234"

// BenchmarkGrowth reports how much longer a request takes with ten times as many objects. The aims
// are at most 2 for one object or one page, and 12 for a whole list. Both sizes are measured in
// rotation and their medians compared, so other load on the machine matters little.
func BenchmarkGrowth(b *testing.B) {
	for _, kind := range growthKinds {
		b.Run(kind.name, func(b *testing.B) {
			create := "PUT " + kind.path + " " + kind.body
			if kind.create != "" {
				create = "PUT " + kind.create + " " + kind.body
			}
			var handlers [2]*Handler
			for i, n := range []int{kind.few, 10 * kind.few} {
				w := newWorld()
				handlers[i] = New(w.with(Config{}))
				for number := range n {
					timeRequests(b, handlers[i], number, create)
				}
			}
			compareLists(b, handlers, kind.list, 10*kind.few)
			measure := func(name string, number int, requests ...string) {
				compareSizes(b, name, func(b *testing.B, size int) time.Duration {
					return timeRequests(b, handlers[size], number, requests...)
				})
			}
			measure("create-and-delete", 10*kind.few, create, "DELETE "+kind.path)
			if kind.name != "tokens" { // the API shows tokens only in lists
				measure("get", 7, "GET "+kind.path)
			}
			if kind.query != "" {
				search := "POST /_security/_query/" + kind.query
				measure("page", 0, search+` {"from":200,"size":50}`)
				measure("page-after", 0, search+` {"sort":"`+kind.key+`","search_after":["a"],"size":50}`)
			}
		})
	}
	b.Run("access-tokens", growAccessTokens)
}

// compareLists measures processor time, because other processes interrupt a long request more often than a short one.
func compareLists(b *testing.B, handlers [2]*Handler, path string, minBytes int) {
	list := func(b *testing.B, size, times int) time.Duration {
		start := processorTime()
		for range times {
			request, client := httptest.NewRequest(http.MethodGet, path, nil), &discard{header: http.Header{}}
			request.Header.Set("Authorization", asElastic)
			if handlers[size].ServeHTTP(client, request); client.bytes < minBytes {
				b.Fatalf("the list has only %d bytes", client.bytes)
			}
		}
		return (processorTime() - start) / time.Duration(times)
	}
	// A node parses each role when it first reads that role, so a first list is comparable only with a first list.
	// It is a single sample, which one garbage collection would distort.
	percent := debug.SetGCPercent(-1)
	var first [2]time.Duration
	for size := range first {
		debug.FreeOSMemory() // otherwise only the large size would pay for page faults
		first[size] = list(b, size, 1)
	}
	debug.SetGCPercent(percent)
	runtime.GC()
	b.Run("first-list", func(b *testing.B) { reportSizes(b, first[:1], first[1:]) })
	// Both sizes list the same number of objects in all, so that they pay alike for garbage collection.
	compareSizes(b, "list", func(b *testing.B, size int) time.Duration { return list(b, size, []int{50, 5}[size]) })
}

// growAccessTokens measures an account that has 1,000 or 10,000 access tokens from another secret.
func growAccessTokens(b *testing.B) {
	var handlers [2]*Handler
	var clients [2]string
	for i, n := range []int{1000, 10_000} {
		handlers[i] = oauthHandler(nil)
		for range n {
			timeRequests(b, handlers[i], 0, known(`POST /_security/oauth2/token {"grant_type":"_user_managed_service_account","service_account_token":"$worker"}`))
		}
		var created struct{ Token struct{ Value string } }
		must(json.Unmarshal(askHandler(handlers[i], http.MethodPost, "/_security/service/apps/worker/credential/token", "").Body.Bytes(), &created))
		clients[i] = "Bearer " + created.Token.Value
	}
	compareSizes(b, "create-introspect-revoke", func(b *testing.B, size int) time.Duration {
		start := time.Now()
		var issued standardToken
		must(json.Unmarshal(formRequest{authorization: clients[size], body: clientGrant}.send(handlers[size]).Body.Bytes(), &issued))
		for _, uri := range []string{introspectPath, revokePath} {
			if a := (formRequest{uri: uri, authorization: clients[size], body: "token=" + issued.AccessToken}).send(handlers[size]); a.Code != http.StatusOK {
				b.Fatalf("%s: %d %s", uri, a.Code, a.Body)
			}
		}
		return time.Since(start)
	})
}

// compareSizes reports the median times of the small size, 0, and the large one, 1.
func compareSizes(b *testing.B, name string, timed func(b *testing.B, size int) time.Duration) {
	b.Run(name, func(b *testing.B) {
		var took [2][]time.Duration
		for b.Loop() {
			for size := range took {
				took[size] = append(took[size], timed(b, size))
			}
		}
		reportSizes(b, took[0], took[1])
	})
}

func reportSizes(b *testing.B, small, large []time.Duration) {
	few, many := medianMicros(small), medianMicros(large)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(few, "µs-few")
	b.ReportMetric(many, "µs-many")
	b.ReportMetric(many/few, "ratio")
}

// timeRequests sends requests of the form "METHOD PATH BODY", with the number in place of #.
func timeRequests(b *testing.B, h *Handler, number int, requests ...string) time.Duration {
	start := time.Now()
	for _, request := range requests {
		parts := strings.SplitN(strings.ReplaceAll(request, "#", fmt.Sprint(number))+" ", " ", 3)
		if a := askHandler(h, parts[0], parts[1], strings.TrimSpace(parts[2])); a.Code != http.StatusOK {
			b.Fatalf("%s: %d %s", request, a.Code, a.Body)
		}
	}
	return time.Since(start)
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	must(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func medianMicros(times []time.Duration) float64 {
	slices.Sort(times)
	return float64(times[len(times)/2]) / float64(time.Microsecond)
}
