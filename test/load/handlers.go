//go:build linux

package main

import (
	"crypto"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"runtime/pprof"
	"strings"
	"sync"

	"github.com/coreos/go-oidc/v3/oidc"

	jeton "jeton/client"
)

// The Go servers of the part guards. This program starts itself again with serveHandler, an address,
// and one of the other words. After serveHandlerTLS, a file with a certificate and its key follows the address.
const (
	serveHandler    = "serve-handler"
	serveHandlerTLS = "serve-handler-tls"

	bareHandler      = "bare"
	countingHandler  = "count"
	transferHandler  = "transfer"
	verifyingHandler = "go-oidc" // ISSUER PUBLIC-KEY-FILE
	bareProxy        = "proxy"   // UPSTREAM
	protectedHandler = "protect" // NODES CA-FILE
	guardedHandler   = "guard"   // NODES CA-FILE TOKEN-FILE ADMIN-ADDRESS
	crowdOfGuards    = "crowd"   // NODES CA-FILE TOKEN-FILE NUMBER
)

var sayOK = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok") })

// newHandler runs in the server's own process, which ends if anything fails.
func newHandler(kind string, args []string) http.Handler {
	switch kind {
	case countingHandler:
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, must(io.Copy(io.Discard, r.Body))) })
	case verifyingHandler:
		return verifyJWTs(args[0], args[1])
	case transferHandler:
		return http.HandlerFunc(answerTransfer)
	case bareProxy:
		proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(args[0])))
		proxy.Transport, proxy.BufferPool = &http.Transport{MaxIdleConnsPerHost: 256, DisableCompression: true}, new(bufferPool)
		return proxy
	case protectedHandler:
		return must(jeton.New(jeton.Config{URL: args[0], CAFile: args[1]})).Protect(sayOK, requirement)
	case guardedHandler:
		guard := newGuard(orders, args[0], args[1], args[2])
		go func() { log.Fatal(http.ListenAndServe(args[3], adminOf(guard))) }()
		return guard
	case crowdOfGuards:
		return newCrowd(args[0], args[1], args[2], args[3])
	}
	return sayOK
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func newGuard(service, nodes, caFile, tokenFile string) *jeton.Guard {
	c := must(jeton.New(jeton.Config{URL: nodes, CAFile: caFile, Token: jeton.File(tokenFile)}))
	return must(c.Guard(service, sayOK, jeton.GuardOptions{}))
}

// adminOf serves the status of a Guard, and writes a CPU profile between two requests.
func adminOf(guard *jeton.Guard) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		s := guard.Status()
		_ = json.NewEncoder(w).Encode(guardStatus{Lease: s.Lease, Local: s.Local, Asked: s.Asked})
	})
	mux.HandleFunc("PUT /profile", func(w http.ResponseWriter, r *http.Request) {
		file, err := os.Create(string(must(io.ReadAll(r.Body))))
		if err == nil {
			err = pprof.StartCPUProfile(file)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	mux.HandleFunc("DELETE /profile", func(http.ResponseWriter, *http.Request) { pprof.StopCPUProfile() })
	return mux
}

// verifyJWTs has the issuer's key from the start, and checks no rule.
func verifyJWTs(issuer, keyFile string) http.Handler {
	block, _ := pem.Decode(must(os.ReadFile(keyFile)))
	keys := &oidc.StaticKeySet{PublicKeys: []crypto.PublicKey{must(x509.ParsePKIXPublicKey(block.Bytes))}}
	verifier := oidc.NewVerifier(issuer, keys, &oidc.Config{ClientID: audience})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := verifier.Verify(r.Context(), strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")); err != nil {
			http.Error(w, err.Error(), http.StatusUnauthorized)
			return
		}
		sayOK(w, r)
	})
}

type bufferPool struct{ pool sync.Pool }

type proxyBuffer = [16 << 10]byte // as in `jeton guard`

func (p *bufferPool) Get() []byte {
	if b, ok := p.pool.Get().(*proxyBuffer); ok {
		return b[:]
	}
	return new(proxyBuffer)[:]
}

func (p *bufferPool) Put(b []byte) { p.pool.Put((*proxyBuffer)(b)) }
