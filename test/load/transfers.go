//go:build linux

package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

const transferSize = 8 << 20

var payload = make([]byte, transferSize)

// transfer is an upload or a download of the payload.
type transfer struct {
	name     string
	url      string
	client   *http.Client
	upload   bool
	grpc     bool
	limit    *transfer // the same direction over HTTP/1.1
	measured []time.Duration
}

// measureTransfers compares HTTP/2, which the proxy uses, with HTTP/1.1 on the way to a distant guard. A client's
// connection is open before it is timed, so the handshake does not dilute the difference.
func (s *shop) measureTransfers(pair string) error {
	guard, proxy, stop, err := s.startDistantGuard(pair)
	if err != nil {
		return err
	}
	defer stop()
	http1, http2 := newClient((*http.Protocols).SetHTTP1), newClient((*http.Protocols).SetHTTP2)
	var all []*transfer
	for _, direction := range []string{"upload", "download"} {
		limit := &transfer{name: "limit: " + direction + ", HTTP/1.1", url: guard, client: http1, upload: direction == "upload"}
		all = append(all, limit)
		for _, t := range []transfer{
			{name: "HTTP/2", url: guard, client: http2},
			{name: "jeton proxy", url: proxy, client: http1},
			{name: "gRPC, jeton proxy", url: proxy, client: newClient((*http.Protocols).SetUnencryptedHTTP2), grpc: true},
		} {
			t.name, t.upload, t.limit = direction+", "+t.name, limit.upload, limit
			all = append(all, &t)
		}
	}
	for range *turns {
		for _, t := range all {
			if err := t.turn(s.callers[0]); err != nil {
				return fmt.Errorf("%s: %w", t.name, err)
			}
		}
	}
	fmt.Printf("\n%-34s %12s\n", fmt.Sprintf("%d MiB, a guard %v away", transferSize>>20, regionsApart), "median ms")
	for _, t := range all {
		took := percentile(t.measured, 50)
		fmt.Printf("%-34s %12.0f\n", t.name, took)
		if t.limit != nil {
			atMost(1.25, took/percentile(t.limit.measured, 50), "%s: time / HTTP/1.1", t.name)
		}
	}
	return nil
}

// startDistantGuard returns the URLs of a guard behind a slow link, and of a proxy that calls it.
func (s *shop) startDistantGuard(pair string) (guard, proxy string, stop func(), err error) {
	upstream, _, err := s.serve(transferHandler)
	if err != nil {
		return "", "", nil, err
	}
	g, _, err := s.startSidecarOf("jeton guard", s.build.jeton, orders, s.tokenFile, "--tls-cert", pair, "--tls-key", pair, "--upstream", upstream)
	if err != nil {
		return "", "", nil, err
	}
	distant, err := startProxy(g.url, always(newLink(regionsApart)))
	if err != nil {
		return "", "", nil, err
	}
	guard = "https://" + distant.Addr().String()
	proxy, _, err = s.startCallersProxy(guard)
	return guard, "http://" + proxy, func() { _ = distant.Close() }, err
}

func newClient(enable func(*http.Protocols, bool)) *http.Client {
	protocols := new(http.Protocols)
	enable(protocols, true)
	return &http.Client{Transport: &http.Transport{Protocols: protocols, TLSClientConfig: ownServers.Clone()}}
}

// turn opens the connections with a small request, and then times the transfer.
func (t *transfer) turn(authorization string) error {
	if err := t.exchange(authorization, 1, 1); err != nil {
		return err
	}
	sent, wanted, began := 1, transferSize, time.Now()
	if t.upload {
		sent, wanted = wanted, sent
	}
	err := t.exchange(authorization, sent, wanted)
	t.measured = append(t.measured, time.Since(began))
	return err
}

// exchange sends and receives that many bytes.
func (t *transfer) exchange(authorization string, sent, wanted int) error {
	r, err := http.NewRequest(http.MethodPost, fmt.Sprintf("%s/v0/part-0?sent=%d&wanted=%d", t.url, sent, wanted), bytes.NewReader(payload[:sent]))
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", authorization)
	if t.grpc { // proxies and guards do not read its messages
		r.ContentLength = -1
		r.Header.Set("Content-Type", "application/grpc")
	}
	response, err := t.client.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	received, err := io.Copy(io.Discard, response.Body)
	if response.StatusCode != http.StatusOK || received != int64(wanted) {
		err = errors.Join(err, fmt.Errorf("%s with %d of %d bytes", response.Status, received, wanted))
	}
	return err
}

// answerTransfer sends the wanted number of bytes, once the stated number has arrived.
func answerTransfer(w http.ResponseWriter, r *http.Request) {
	var sent, wanted int64
	_, err := fmt.Sscanf(r.URL.RawQuery, "sent=%d&wanted=%d", &sent, &wanted)
	if received, _ := io.Copy(io.Discard, r.Body); err != nil || received != sent {
		http.Error(w, "incomplete", http.StatusBadRequest)
		return
	}
	_, _ = w.Write(payload[:wanted])
}
