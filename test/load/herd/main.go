// Command herd runs many idle guards for `make load`, which also builds it with the clients of earlier releases.
// At /lenders, it responds with the node of each guard that has a lease, and "" for the others. The first guard
// gets all other requests.
package main

import (
	"encoding/json"
	"flag"
	"io"
	"log"
	"log/slog"
	"net/http"
	"time"

	"jeton/client"
)

var sayOK = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok") })

func main() {
	var (
		listen    = flag.String("listen", "", "the `address` of this program")
		nodes     = flag.String("nodes", "", "the `URLs` of the nodes")
		caFile    = flag.String("cacert", "", "the `file` with the cluster's CA")
		service   = flag.String("service", "", "the `name` of the guards' service")
		tokenFile = flag.String("token-file", "", "the `file` with a token of its account")
		number    = flag.Int("guards", 1, "how many guards to start")
		pause     = flag.Duration("pause", 0, "the time between two starts")
	)
	flag.Parse()
	guards := make([]*client.Guard, *number)
	for i := range guards {
		c, err := client.New(client.Config{URL: *nodes, CAFile: *caFile, Token: client.File(*tokenFile)})
		if err == nil {
			guards[i], err = c.Guard(*service, sayOK, client.GuardOptions{Logger: slog.New(slog.DiscardHandler)})
		}
		if err != nil {
			log.Fatal(err)
		}
		time.Sleep(*pause)
	}
	log.Fatal(http.ListenAndServe(*listen, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/lenders" {
			guards[0].ServeHTTP(w, r)
			return
		}
		lenders := make([]string, len(guards))
		for i, g := range guards {
			if status := g.Status(); status.Lease {
				lenders[i] = status.Node
			}
		}
		_ = json.NewEncoder(w).Encode(lenders)
	})))
}
