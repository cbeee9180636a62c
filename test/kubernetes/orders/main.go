// Orders is the service of docs/protect/guards-kubernetes.md. It checks nothing, and responds with the name
// of the caller. On SIGTERM it finishes its open requests.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os/signal"
	"syscall"
	"time"
)

func main() {
	server := &http.Server{ReadHeaderTimeout: time.Minute}
	flag.StringVar(&server.Addr, "listen", "", "the address to listen on")
	flag.Parse()
	stopping, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprint(w, r.Header.Get("Remote-User"))
	})
	// A stream of lines. It ends eight seconds after SIGTERM, so a guard that stops too early cuts it off.
	http.HandleFunc("/stream", func(w http.ResponseWriter, r *http.Request) {
		for left := 80; left > 0 && r.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
			_, _ = fmt.Fprintln(w, "more")
			_ = http.NewResponseController(w).Flush()
			if stopping.Err() != nil {
				left--
			}
		}
	})

	go func() {
		if err := server.ListenAndServe(); err != http.ErrServerClosed {
			log.Fatal(err)
		}
	}()
	<-stopping.Done()
	_ = server.Shutdown(context.Background())
}
