// Command herd runs many idle guards for `make load`, which also builds it with the client of the latest release.
// At /lenders, it responds with the node of each guard that has a lease, and "" for the others. The first guard
// gets all other requests. With -rate, the herd also calls its guards. It reports on those calls at /calls.
package main

import (
	"encoding/json"
	"flag"
	"io"
	"log"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"runtime/pprof"
	"strings"
	"syscall"
	"time"

	"jeton/client"
)

var sayOK = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok") })

func main() {
	var (
		listen    = flag.String("listen", "", "the `address` of this program")
		nodes     = flag.String("nodes", "", "the `URLs` of the nodes")
		caFile    = flag.String("cacert", "", "the `file` with the cluster's CA")
		service   = flag.String("service", "", "the `names` of the guards' services, separated by commas")
		tokenFile = flag.String("token-file", "", "for each service, the `file` with a token of its account")
		number    = flag.Int("guards", 1, "how many guards to start")
		pause     = flag.Duration("pause", 0, "the time between two starts")
		protect   = flag.String("protect", "", "use Protect with this `requirement` in place of guards")
		rate      = flag.Int("rate", 0, "how many calls a second each guard gets")
		callers   = flag.String("callers", "", "the Authorization `headers` of those calls, separated by commas")
		victims   = flag.String("victims", "", "the Authorization `headers` of the tokens that will be revoked, in that order")
		warm      = flag.Bool("warm", false, "fill the caches before the first call")
		profile   = flag.String("profile", "", "write a CPU profile to this `file`, until SIGTERM")
		autoTLS   = flag.Bool("auto-tls", false, "let each guard request a certificate, and report no lease until it has the certificate")
		lifetime  = flag.Duration("lifetime", 0, "exit after this time, unless it is zero")
	)
	flag.Parse()
	if *lifetime > 0 {
		time.AfterFunc(*lifetime, func() { log.Fatal("the time of -lifetime has passed") })
	}
	services, tokenFiles := strings.Split(*service, ","), strings.Split(*tokenFile, ",")
	t := newTraffic(*rate**number, *callers, *victims)
	options := client.GuardOptions{Logger: slog.New(slog.DiscardHandler), AutoTLS: *autoTLS}
	var guards []*client.Guard
	for i := range *number {
		c, err := client.New(client.Config{URL: *nodes, CAFile: *caFile, Token: client.File(tokenFiles[i%len(services)])})
		if err != nil {
			log.Fatal(err)
		}
		if *protect != "" {
			t.handlers = append(t.handlers, c.Protect(sayOK, *protect))
			continue
		}
		g, err := c.Guard(services[i%len(services)], sayOK, options)
		if err != nil {
			log.Fatal(err)
		}
		guards, t.handlers = append(guards, g), append(t.handlers, g)
		time.Sleep(*pause)
	}
	if *warm {
		t.fillCaches(guards)
	}
	if *profile != "" {
		profileUntilSIGTERM(*profile)
	}
	log.Fatal(http.ListenAndServe(*listen, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/calls" {
			t.report(w, r, guards)
			return
		}
		if r.URL.Path != "/lenders" {
			guards[0].ServeHTTP(w, r)
			return
		}
		lenders := make([]string, len(guards))
		for i, g := range guards {
			if status := g.Status(); status.Lease && (!*autoTLS || !status.CertificateExpires.IsZero()) {
				lenders[i] = status.Node
			}
		}
		_ = json.NewEncoder(w).Encode(lenders)
	})))
}

func profileUntilSIGTERM(path string) {
	file, err := os.Create(path)
	if err == nil {
		err = pprof.StartCPUProfile(file)
	}
	if err != nil {
		log.Fatal(err)
	}
	terminated := make(chan os.Signal, 1)
	signal.Notify(terminated, syscall.SIGTERM)
	go func() {
		<-terminated
		pprof.StopCPUProfile()
		os.Exit(0)
	}()
}
