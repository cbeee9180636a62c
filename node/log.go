package node

import (
	"context"
	"log/slog"

	"jeton/auth"
	"jeton/model/token"
)

// logHandler handles every log line. It adds the id of the request, and redacts
// credentials: errors, names and headers may quote what a client has sent.
type logHandler struct{ slog.Handler }

func withRequestIDs(log *slog.Logger) *slog.Logger { return slog.New(logHandler{log.Handler()}) }

// Handle implements slog.Handler.
func (h logHandler) Handle(ctx context.Context, r slog.Record) error {
	line := slog.NewRecord(r.Time, r.Level, token.Redact(r.Message), r.PC)
	r.Attrs(func(a slog.Attr) bool {
		line.AddAttrs(withoutCredentials(a))
		return true
	})
	if id := auth.RequestID(ctx); id != "" {
		line.AddAttrs(slog.String("request_id", id))
	}
	return h.Handler.Handle(ctx, line)
}

func withoutCredentials(a slog.Attr) slog.Attr {
	text := a.Value.Resolve().String()
	if clean := token.Redact(text); clean != text {
		return slog.String(a.Key, clean)
	}
	return a
}

// WithAttrs implements slog.Handler.
func (h logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return logHandler{h.Handler.WithAttrs(attrs)}
}

// WithGroup implements slog.Handler.
func (h logHandler) WithGroup(name string) slog.Handler {
	return logHandler{h.Handler.WithGroup(name)}
}
