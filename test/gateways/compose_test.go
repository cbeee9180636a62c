package gateways

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	generator "jeton/model/gateway"
)

// startTogether runs one gateway with a configuration for each of the options.
func (s *site) startTogether(t *testing.T, p program, options ...generator.Options) *gateway {
	t.Helper()
	if p.name == "traefik" {
		t.Skip("its configuration is a whole file")
	}
	var config strings.Builder
	for _, o := range options {
		config.WriteString(p.generate(t, s.complete(o)))
	}
	return p.run(t, options[0].Listen, config.String(), generator.Script(p.name), s.CACert())
}

func TestFortySitesFitIntoNginxsDefaultConnections(t *testing.T) {
	slow(t)
	need(t, "nginx")
	const sites, callers = 40, 32
	s := newSite(t, 3, withTLS)
	address := testkit.FreeAddress(t)
	var separate []generator.Options
	together := generator.Options{Listen: testkit.FreeAddress(t), Pattern: "*/*"}
	for i := range sites {
		host, upstream := fmt.Sprintf("s%d.example", i), newService(t, http.HandlerFunc(echo))
		separate = append(separate, generator.Options{Listen: address, Hosts: []string{host}, Service: upstream})
		together.Services = append(together.Services, s.putService(t, fmt.Sprint("shop/s", i), "http://"+host, upstream, allowCI))
	}
	for name, options := range map[string][]generator.Options{"require": separate, "services": {together}} {
		t.Run(name, func(t *testing.T) {
			g := s.startTogether(t, nginx, options...)
			var failed atomic.Int64
			for i := range sites { // each has a busy moment, which leaves idle connections behind
				site := g.at(fmt.Sprintf("s%d.example", i))
				var burst sync.WaitGroup
				for range callers {
					burst.Go(func() {
						if site.ask("GET", "/", "", bearer(s.ci)...).status != http.StatusOK {
							failed.Add(1)
						}
					})
				}
				burst.Wait()
			}
			if failed.Load() > 0 {
				t.Errorf("%d of %d requests failed", failed.Load(), sites*callers)
			}
		})
	}
}

func TestConfigurationsCoexist(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	const asCron = "remote-user: apps/cron"
	eachProgram(t, func(t *testing.T, p program) {
		shared, own := testkit.FreeAddress(t), testkit.FreeAddress(t)
		g := s.startTogether(t, p,
			generator.Options{Listen: shared, Hosts: []string{"api-v2.example"}},
			generator.Options{Listen: shared, Hosts: []string{"api.v2.example"}, Require: []string{"account=apps/cron"}, TokenHeader: "X-API-Key"},
			generator.Options{Listen: own, TokenHeader: "X-API-Key", Bearer: true},
		)
		for range 8 { // HAProxy spreads connections over the frontends of a port
			g.at("api-v2.example").ask("GET", "/", "", bearer(s.ci)...).shows(t, "the first site", asCI)
			g.at("api-v2.example").ask("GET", "/", "", bearer(s.cron)...).has(t, "the second site's caller at the first", 403)
			contains(t, g.at("api.v2.example").ask("GET", "/", "", "X-API-Key", s.cron).body, asCron)
			g.at("api.v2.example").ask("GET", "/", "", "X-API-Key", s.ci).has(t, "the first site's caller at the second", 403)
			g.at("other.example").ask("GET", "/", "", bearer(s.ci)...).has(t, "another host", 421)
		}
		g.on(own).ask("GET", "/", "", bearer(s.ci)...).shows(t, "the site with its own port", asCI)
	})
}

// refusesHost checks the response to a request for a host that the gateway does not have.
func (r response) refusesHost(t *testing.T, p program) {
	t.Helper()
	if p.name == "traefik" {
		r.has(t, "another host", 404)
	} else {
		r.has(t, "another host", 421)
	}
}

func TestASiteAnswersToItsHostsOnly(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	hosts := []string{"api.example", "WWW.example", strings.Repeat("long-name", 7) + ".example"}
	c := newCertificate(t, hosts...)
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{Hosts: hosts})
		for _, host := range append(hosts, "API.example:8000") {
			g.at(host).ask("GET", "/", "", bearer(s.ci)...).shows(t, host, asCI)
		}
		g.at("other.example").ask("GET", "/", "", bearer(s.ci)...).refusesHost(t, p)

		g = s.start(t, p, generator.Options{Hosts: hosts, Certificate: c.file}).atTLS(hosts[0], c)
		r, err := http.NewRequest("GET", g.url, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Host = "other.example"
		read(g.client.Do(r)).refusesHost(t, p)
	})
}

func TestServerSentEvents(t *testing.T) {
	slow(t)
	s, c := newSite(t, 1, withTLS), newCertificate(t, "api.example")
	service := newService(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "data: first\n\n")
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}))
	open := func(t *testing.T, p program, timeout time.Duration) (rest io.Reader) {
		o := generator.Options{Service: service, Hosts: []string{"api.example"}, Certificate: c.file, Timeout: timeout}
		g := s.start(t, p, o).atTLS("api.example", c)
		r, err := http.NewRequestWithContext(t.Context(), "GET", g.url, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Authorization", "Bearer "+s.ci)
		res, err := g.client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = res.Body.Close() })
		events := bufio.NewReader(res.Body)
		if line, err := events.ReadString('\n'); line != "data: first\n" {
			t.Fatalf("%d %q, %v", res.StatusCode, line, err)
		}
		return events
	}
	eachProgram(t, func(t *testing.T, p program) {
		t.Run("arrive while the stream is open", func(t *testing.T) { open(t, p, time.Hour) })
		if p.name == "caddy" || p.name == "traefik" {
			return // they never cut a quiet stream
		}
		t.Run("are cut after the timeout", func(t *testing.T) {
			if _, err := io.ReadAll(open(t, p, 2*time.Second)); os.IsTimeout(err) {
				t.Error("the stream stayed open until the client gave up")
			}
		})
	})
}
