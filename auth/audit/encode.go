package audit

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"jeton/internal/text/safetext"
	"jeton/model/token"
)

// Limits of one line.
const (
	maxText  = 1024 // bytes of a name
	maxPath  = 4096 // bytes of a path or a query
	maxNames = 100  // of a list, except those of a change
)

// timestamp has the form that Elasticsearch writes.
const timestamp = "2006-01-02T15:04:05,000-0700"

// line builds a JSON object with its fields in the order in which they were added.
type line struct{ text []byte }

// string adds a field, unless it is empty.
func (l *line) string(name, value string) {
	if value != "" {
		l.plain(name, clip(value, maxText))
	}
}

// plain adds a string that needs neither a limit nor redaction.
func (l *line) plain(name, value string) {
	l.name(name)
	l.quote(value)
}

// quote appends a JSON string. Each request may have an event, and few strings need an escape.
func (l *line) quote(s string) {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			l.marshal(s)
			return
		}
	}
	l.text = append(append(append(l.text, '"'), s...), '"')
}

func (l *line) value(name string, value any) {
	l.name(name)
	l.marshal(value)
}

func (l *line) marshal(value any) {
	text, err := json.Marshal(value)
	if err != nil {
		text = []byte("null") // every value of an Event can be marshalled
	}
	l.text = append(l.text, safetext.JSON(text)...)
}

func (l *line) name(name string) {
	if last := l.text[len(l.text)-1]; last != '{' {
		l.text = append(l.text, ',')
	}
	l.text = append(l.text, '"')
	l.text = append(l.text, name...)
	l.text = append(l.text, `":`...)
}

func (l *line) time(name string, t time.Time) { l.plain(name, t.UTC().Format(timestamp)) }

func (l *line) list(name string, values []string) {
	l.name(name)
	l.text = append(l.text, '[')
	for i, v := range values {
		if i > 0 {
			l.text = append(l.text, ',')
		}
		l.quote(clipName(v))
	}
	l.text = append(l.text, ']')
}

// clip limits the length of a text, and replaces credentials and invalid UTF-8.
func clip(text string, limit int) string { return clipWith(redactText, text, limit) }

// clipName is clip for the name of something that exists.
func clipName(name string) string { return clipWith(token.RedactName, name, maxText) }

// redactText keeps a word that only resembles a token, such as a path with an account's name.
func redactText(text string) string {
	if strings.Contains(text, " ") || token.HasSecret(text) {
		return token.Redact(text)
	}
	return text
}

func clipWith(redact func(string) string, text string, limit int) string {
	// A token that crosses the limit is only recognised by what lies beyond it.
	long := len(text) > limit
	text = redact(text[:min(len(text), 2*limit)])
	if long {
		text = text[:min(len(text), limit)] + "…"
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

// Source names the node in each line.
type Source struct{ ID, Name string }

func (s Source) begin(l *line, at time.Time, kind, action string) {
	l.text = append(l.text, '{')
	l.plain("type", "audit")
	l.time("timestamp", at)
	l.string("node.id", s.ID)
	l.string("node.name", s.Name)
	l.plain("event.type", kind)
	l.plain("event.action", action)
}

// encode appends the event's line.
func (s Source) encode(text []byte, e Event) []byte {
	l := &line{text}
	kind, action := e.Origin.Type, e.Kind.String()
	if e.Kind == SecurityConfigChange {
		kind, action = action, e.Change.Name
	}
	if e.Summary != nil && e.Summary.Missing {
		action = reportsMissing
	}
	s.begin(l, e.Time, kind, action)
	l.string("event.outcome", string(e.Change.Outcome))
	l.string("authentication.type", e.Authentication.Type)
	l.user("user", e.User)
	l.user("user.run_by", e.RunBy)
	l.user("user.run_as", e.RunAs)
	if e.User.Roles != nil {
		roles := e.User.Roles
		if len(roles) > maxNames {
			roles = append(slices.Clone(roles[:maxNames]), "…")
		}
		l.list("user.roles", roles)
	}
	l.string("authentication.token.name", e.Authentication.TokenName)
	l.string("authentication.token.type", e.Authentication.TokenType)
	if e.Authentication.Previous {
		l.value("authentication.token.previous", true)
	}
	l.string("authentication.token.subject", e.Authentication.Subject)
	l.string("authentication.failure", e.Authentication.Failure)
	if e.Authentication.Claimed {
		l.value("authentication.claimed", true)
	}
	l.string("authentication.fingerprint", e.Authentication.Fingerprint)
	l.string("reason", e.Reason)
	l.string("origin.type", e.Origin.Type)
	l.string("origin.address", e.Origin.Address)
	l.string("origin.node.id", e.Origin.Member)
	l.string("realm", e.Realm)
	if e.Origin.Path != "" {
		l.plain("url.path", clip(e.Origin.Path, maxPath))
	}
	if e.Origin.Query != "" {
		l.plain("url.query", clip(e.Origin.Query, maxPath))
	}
	l.string("request.method", e.Origin.Method)
	l.gateway(e.Gateway)
	l.string("gateway.unmet", e.Unmet)
	l.string("request.id", e.RequestID)
	l.string("action", e.Action)
	l.string("opaque_id", e.OpaqueID)
	l.change(e.Change)
	l.differences(e.Differences)
	l.restored(e.Restored)
	l.summary(e.Summary, e.GuardAddresses)
	return append(l.text, "}\n"...)
}

func (l *line) user(prefix string, u User) {
	if u.Realm != "" && u.Name != "" {
		l.plain(prefix+".name", clipName(u.Name))
	} else {
		l.string(prefix+".name", u.Name) // a refused caller may have sent anything
	}
	l.string(prefix+".realm", u.Realm)
}

func (l *line) gateway(g Gateway) {
	l.string("gateway.requirement", g.Requirement)
	l.string("gateway.service", g.Service)
	l.string("gateway.rule", g.Rule)
	if g.Observed {
		l.string("gateway.mode", "observe")
	}
	l.string("gateway.claimed.address", g.Address)
	l.string("gateway.claimed.host", g.Host)
	l.string("gateway.claimed.method", g.Method)
	l.string("gateway.claimed.path", g.Path)
}

func (l *line) differences(phrases []string) {
	var clipped []string
	for _, phrase := range phrases {
		clipped = append(clipped, clip(phrase, maxText))
	}
	if clipped != nil {
		l.value("differences", clipped)
	}
}

func (l *line) change(c Change) {
	if len(c.Path) == 0 {
		return
	}
	for _, name := range c.Path {
		l.name(name)
		l.text = append(l.text, '{')
	}
	for _, f := range c.Fields {
		switch v := f.Value.(type) {
		case []string: // all of them: any role may be the one that matters
			l.list(f.Name, v)
		case string:
			l.value(f.Name, clipName(v))
		default:
			l.value(f.Name, v)
		}
	}
	for range c.Path {
		l.text = append(l.text, '}')
	}
}

// encodeGap appends the line that reports missing events.
func (s Source) encodeGap(text []byte, g gap) []byte {
	l := &line{text}
	s.begin(l, g.to, "audit", "events_dropped")
	l.value("dropped.count", g.count)
	l.time("dropped.from", g.from)
	l.time("dropped.to", g.to)
	return append(l.text, "}\n"...)
}
