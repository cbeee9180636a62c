package cli

import (
	"context"
	"io"
	"net/http"
	"time"
)

// silenceError ends a list or a download from a node that has stopped sending.
type silenceError struct{}

func (silenceError) Error() string { return "the node sent nothing for a minute; " + silenceAdvice }

// Timeout is for url.Error.
func (silenceError) Timeout() bool { return true }

const silenceAdvice = "check that the node is not frozen or overloaded, and that no firewall drops its packets"

// doStreaming sends a request whose response may take long. With mustSend, it gives up on a node that stops sending.
func doStreaming(h http.Client, req *http.Request, mustSend bool) (*http.Response, error) {
	h.Timeout = streamTimeout
	if !mustSend {
		return h.Do(req)
	}
	ctx, cancel := context.WithCancelCause(req.Context()) // package client cancels the parent at the end
	silence := time.AfterFunc(ClientTimeout, func() { cancel(silenceError{}) })
	defer silence.Stop()
	response, err := h.Do(req.WithContext(ctx))
	if err == nil {
		response.Body = watchedBody{response.Body, ctx, silence}
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx) // HTTP/2 reports only that the request was canceled
	}
	return response, err
}

// watchedBody runs its timer only during a read, because a pager may hold up the command between reads.
type watchedBody struct {
	io.ReadCloser
	ctx     context.Context
	silence *time.Timer
}

func (b watchedBody) Read(p []byte) (int, error) {
	b.silence.Reset(ClientTimeout)
	defer b.silence.Stop()
	n, err := b.ReadCloser.Read(p)
	if err != nil && b.ctx.Err() != nil {
		err = context.Cause(b.ctx)
	}
	return n, err
}
