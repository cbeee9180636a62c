// Command go-service is an HTTP service that asks Jeton about each request. It needs no gateway.
package main

import (
	"flag"
	"fmt"
	"log"
	"net/http"
	"runtime"
	"time"

	"jeton/client"
)

func main() {
	listen := flag.String("listen", "127.0.0.1:8085", "`address` of the service")
	flag.Parse()
	jeton, err := client.New(client.FromEnv())
	if err != nil {
		log.Fatal(err)
	}

	service := http.NewServeMux()
	service.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		caller, _ := client.CallerFrom(r.Context())
		fmt.Fprintf(w, "Hello, %s!\n", caller.Name)
	})
	service.HandleFunc("/metrics", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "go_goroutines", runtime.NumGoroutine())
	})

	server := http.Server{Addr: *listen, Handler: jeton.Protect(service, "account=apps/*", "audience=orders"), ReadHeaderTimeout: 10 * time.Second}
	// Callers on other machines need ListenAndServeTLS: a token must not cross a network unencrypted.
	log.Fatal(server.ListenAndServe())
}
