package audit

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/url"
	"path"
	"strings"
)

// Record is a line of the log, with what is needed to select and describe it.
type Record struct {
	Entry
	Node string          // the name of the node that wrote it
	Line json.RawMessage // as in the file

	fields struct {
		Timestamp string  `json:"timestamp"`
		Event     string  `json:"event.action"`
		Outcome   Outcome `json:"event.outcome"`
		User      string  `json:"user.name"`
		RunBy     string  `json:"user.run_by.name"`
		Origin    string  `json:"origin.address"`

		NodeID      string `json:"node.id"`
		NodeName    string `json:"node.name"`
		Type        string `json:"event.type"`
		Token       string `json:"authentication.token.name"`
		TokenType   string `json:"authentication.token.type"`
		Previous    bool   `json:"authentication.token.previous"`
		Subject     string `json:"authentication.token.subject"`
		Failure     string `json:"authentication.failure"`
		Claimed     bool   `json:"authentication.claimed"`
		Fingerprint string `json:"authentication.fingerprint"`
		Reason      string `json:"reason"`
		RequestID   string `json:"request.id"`
		RunAs       string `json:"user.run_as.name"`
		Realm       string `json:"realm"`
		Member      string `json:"origin.node.id"`
		Action      string `json:"action"`
		Method      string `json:"request.method"`
		Path        string `json:"url.path"`
		Requirement string `json:"gateway.requirement"`
		Service     string `json:"gateway.service"`
		Rule        string `json:"gateway.rule"`
		Mode        string `json:"gateway.mode"`
		Unmet       string `json:"gateway.unmet"`
		Client      string `json:"gateway.claimed.address"`
		Host        string `json:"gateway.claimed.host"`
		ClientPath  string `json:"gateway.claimed.path"`
		ClientVerb  string `json:"gateway.claimed.method"`
		Dropped     uint64 `json:"dropped.count"`
		Count       int64  `json:"guard.count"`
		From        string `json:"guard.from"`

		Differences []string       `json:"differences"`
		Addresses   GuardAddresses `json:"guard.addresses"`

		Restored []RestoredRecords `json:"restored.records"`

		Put, Create, Change, Delete, Invalidate map[string]any
	}
	kind   string         // of the changed object, such as service_token
	object map[string]any // its fields
}

// ParseRecord reads a line of the log.
func ParseRecord(line []byte) (r Record, ok bool) {
	if json.Unmarshal(line, &r.fields) != nil {
		return Record{}, false
	}
	if r.Entry, ok = r.entry(); !ok {
		return Record{}, false
	}
	f := &r.fields
	r.Node, r.Line = f.NodeName, bytes.Clone(bytes.TrimSpace(line))
	for _, changed := range []map[string]any{f.Put, f.Create, f.Change, f.Delete, f.Invalidate} {
		if changed != nil {
			r.kind, r.object = innermost("", changed)
			r.Detail = describe(changed)
		}
	}
	return r, true
}

func innermost(name string, object map[string]any) (string, map[string]any) {
	for key, value := range object {
		if inner, ok := value.(map[string]any); ok && len(object) == 1 {
			return innermost(key, inner)
		}
	}
	return name, object
}

// IsChange reports whether the event is a change, and not a decision about a request.
func (r Record) IsChange() bool { return r.fields.Type == SecurityConfigChange.String() }

// ClaimedAddress returns the caller's address as a gateway claims it, or "". Address is then the
// gateway's.
func (r Record) ClaimedAddress() string { return r.fields.Client }

// Decision is what an event says about a request, apart from its Entry. Any field may be empty.
type Decision struct {
	RequestID     string
	Service, Rule string
	Reason        string // of a refusal
	TokenName     string
	Fingerprint   string // of an unknown credential
	// Claimed is set if the caller has only stated User and TokenName, without their secret.
	Claimed bool
}

// Decision returns what the event says about its request.
func (r Record) Decision() Decision {
	f := &r.fields
	return Decision{f.RequestID, f.Service, f.Rule, f.Reason, f.Token, f.Fingerprint, f.Claimed}
}

// text returns a field of the changed object.
func (r Record) text(name string) string {
	value, _ := r.object[name].(string)
	return value
}

// subject is an account or a user that an event is about, with the name of its service token if any.
type subject struct{ account, token string }

// subjects returns what the event is about, beside the caller.
func (r Record) subjects() (all []subject) {
	switch r.kind {
	case "service_token":
		return []subject{{r.account(), r.text("name")}}
	case "trust":
		return []subject{{account: r.account()}}
	case "service_account", "user", "service": // a service belongs to the owners of the account with its name
		return []subject{{account: r.text("name")}}
	case "service_tokens":
		names, _ := r.object["names"].([]any)
		for _, name := range names {
			account, token := path.Split(fmt.Sprint(name))
			all = append(all, subject{strings.TrimSuffix(account, "/"), token})
		}
		return all
	}
	// A refused request names its account only in the path.
	if rest, ok := strings.CutPrefix(r.fields.Path, "/_security/service/"); ok && r.Outcome == Refused {
		if parts := strings.Split(rest, "/"); len(parts) >= 2 {
			account, _ := url.PathUnescape(parts[0] + "/" + parts[1])
			return []subject{{account: account}}
		}
	}
	return nil
}

// account returns the account of a changed token or trust.
func (r Record) account() string { return r.text("namespace") + "/" + r.text("service") }

// service returns the service that was called or changed, or "".
func (r Record) service() string {
	if r.kind == "service" {
		return r.text("name")
	}
	return r.fields.Service
}
