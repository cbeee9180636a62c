package client

import (
	"crypto/rand"
	"errors"
	"net"
	"net/http"
	"time"
)

const (
	// abortGrace is how long an abort waits for a client to take its response, or for a handler to return.
	// The handler can send nothing meanwhile.
	abortGrace = 500 * time.Millisecond
	// maxBuffered is more of a response than net/http holds back.
	maxBuffered = 16 << 10
)

// abort ends the response. With HTTP/2, the other streams of its connection continue.
//
// A load balancer takes a reset without a status for a failure of the server, and stops sending it the
// requests of all callers. So the client gets a status first: the handler's, or else that of the ruling.
func (w *abortableWriter) abort(why *ruling) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.aborted.Store(why)
	defer w.cancel()
	switch hijacked := w.hijacked.Load(); {
	case hijacked != nil:
		reset(hijacked.Conn)
	case w.finished:
	case w.grpc:
		w.awaitHandler() // gRPC's status must end the stream, so serve writes it
	case w.written.Load() > maxBuffered:
		w.cutOff()
	case !w.sendStatus():
		w.cutOff()
	case w.http1:
		w.closeInOrder()
	default:
		w.awaitHandler()
	}
}

// sendStatus flushes the response that the handler has begun, or else sends the ruling. It reports whether it
// has sent the ruling.
func (w *abortableWriter) sendStatus() bool {
	w.cancel() // now, because the handler may be in a call that nothing else interrupts
	sent := make(chan bool, 1)
	go func() {
		w.using.Lock()
		defer w.using.Unlock()
		if w.hijacked.Load() != nil {
			sent <- false
			return
		}
		if w.explained = !w.begun; w.explained {
			if w.http1 {
				w.ResponseWriter.Header().Set("Connection", "close")
			}
			w.setRequestID()
			w.aborted.Load().writeText(w.ResponseWriter)
		}
		sent <- http.NewResponseController(w.ResponseWriter).Flush() == nil && w.explained
	}()
	select {
	case ok := <-sent:
		return ok
	case <-time.After(abortGrace):
		w.cutOff()
		<-sent
		return false
	}
}

// setRequestID gives a ruling the id that the access log has.
func (w *abortableWriter) setRequestID() {
	id := rand.Text()
	if w.decision != nil {
		id = w.decision.RequestID
	}
	w.ResponseWriter.Header().Set(requestIDHeader, id)
}

// awaitHandler resets an HTTP/2 stream unless its handler returns soon. net/http has no other way to end one.
func (w *abortableWriter) awaitHandler() {
	if w.body != nil {
		_ = w.body.Close() // unblocks a Read
	}
	time.AfterFunc(abortGrace, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.finished {
			return
		}
		if w.grpc && w.using.TryLock() { // otherwise the handler is stuck in a response that has begun
			w.using.Unlock()
			w.sendStatus()
		}
		w.interrupt()
	})
}

// endGRPC writes the ruling as the status of an aborted call, whose handler has returned.
func (w *abortableWriter) endGRPC(why *ruling) {
	w.using.Lock()
	defer w.using.Unlock()
	if w.begun {
		why.setGRPCStatus(w.ResponseWriter.Header(), http.TrailerPrefix)
	} else if !w.explained {
		w.setRequestID()
		why.writeGRPC(w.ResponseWriter)
	}
	w.explained = true
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(abortGrace))
}

// cutOff resets the stream or the connection.
func (w *abortableWriter) cutOff() {
	switch conn, known := w.ctx.Value(connKey{}).(net.Conn); {
	case !w.http1:
		w.interrupt()
	case known:
		reset(conn)
	default:
		w.cancel() // see sendStatus
		if conn := w.takeConnection(); conn != nil {
			reset(conn)
		}
	}
}

// closeInOrder closes an HTTP/1 connection without destroying the response that was just sent.
func (w *abortableWriter) closeInOrder() {
	if conn, known := w.ctx.Value(connKey{}).(net.Conn); known && !w.interrupt() {
		_ = conn.Close() // middleware in front hides it from a hijack
	} else if conn := w.takeConnection(); conn != nil {
		go func() {
			defer conn.Close()
			_ = closeWrite(conn)
			linger(conn, conn.SetReadDeadline)
		}()
	}
}

// interrupt sets deadlines in the past, and reports whether it could. They reset an HTTP/2 stream. With
// HTTP/1, they only unblock the handler.
func (w *abortableWriter) interrupt() bool {
	control, past := http.NewResponseController(w.ResponseWriter), time.Unix(1, 0)
	return errors.Join(control.SetWriteDeadline(past), control.SetReadDeadline(past)) == nil
}

// takeConnection takes an HTTP/1 connection away from its handler. It returns nil if it cannot be hijacked.
func (w *abortableWriter) takeConnection() net.Conn {
	w.interrupt()
	taken := make(chan net.Conn, 1)
	go func() {
		w.using.Lock()
		defer w.using.Unlock()
		w.reading.Lock()
		defer w.reading.Unlock()
		if hijacked := w.hijacked.Load(); hijacked != nil { // the handler was faster
			taken <- hijacked.Conn
			return
		}
		conn, _, _ := http.NewResponseController(w.ResponseWriter).Hijack()
		taken <- conn
	}()
	// The handler can move the deadlines again, and crypto/tls does so when it closes a connection.
	for w.interrupt() {
		select {
		case conn := <-taken:
			return conn
		case <-time.After(10 * time.Millisecond):
		}
	}
	return <-taken
}

// reset closes a connection without sending what the system has buffered, which can be megabytes.
func reset(conn net.Conn) {
	if wrapper, ok := conn.(interface{ NetConn() net.Conn }); ok {
		reset(wrapper.NetConn())
	} else if tcp, ok := conn.(interface{ SetLinger(int) error }); ok {
		_ = tcp.SetLinger(0)
	}
	_ = conn.Close()
}

func closeWrite(conn net.Conn) error {
	if conn, ok := conn.(interface{ CloseWrite() error }); ok {
		return conn.CloseWrite()
	}
	return errors.ErrUnsupported
}
