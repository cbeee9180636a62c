// Command greeter stands in for a service behind a guard or a gateway. It knows nothing of Jeton.
package main

import (
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: greeter 127.0.0.1:8080")
	}
	// Only the guard must be able to connect, because anybody else could forge Remote-User.
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	log.Println("greeter is ready at", listener.Addr())
	server := http.Server{Handler: http.HandlerFunc(greet), ReadHeaderTimeout: 10 * time.Second}
	log.Fatal(server.Serve(listener))
}

func greet(w http.ResponseWriter, r *http.Request) {
	fmt.Fprintln(w, "Hello,", r.Header.Get("Remote-User"))
	if r.URL.Path == "/stream" {
		fmt.Fprintln(w, "This response stays open.")
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}
}
