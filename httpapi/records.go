package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"

	"jeton/auth"
	"jeton/internal/text/timevalue"
	"jeton/model/resource"
	"jeton/store/records"
)

// recordAPI has what is special about the routes of a kind of record.
type recordAPI struct {
	ownReads bool   // its GET routes are in the table of routes
	findOut  string // see route
	// required is a field whose absence is an error of the parser, as in Elasticsearch.
	required string
	// These are for a kind whose routes are Elasticsearch's.
	alsoPost bool                             // POST is the same as PUT
	read     handler                          // replaces both GET handlers
	stored   func(createdWithWarnings) answer // replaces the response to a PUT
}

var specialAPIs = map[*resource.Kind]recordAPI{
	resource.Accounts: {ownReads: true, findOut: "look at GET " + servicePath + "/{namespace}/{service}?type=user_managed", required: "roles"},
	resource.Issuers:  {ownReads: true},
	resource.Trusts:   {ownReads: true},

	resource.RoleMappings: {alsoPost: true, read: (*server).roleMappings, stored: storedRoleMapping},
}

// recordRoutes returns the routes that follow from the kinds of records.
func recordRoutes() (all []route) {
	for _, kind := range resource.Kinds {
		h, special, deleteParams := recordHandlers{kind}, specialAPIs[kind], writeParams
		if kind.HasDependents() {
			deleteParams = forceParams
		}
		findOut := cmp.Or(special.findOut, "look at GET "+kind.Template()+"; sending the same request again is safe")
		putMethods, get, list := "PUT", handler(h.get), handler(h.list)
		if special.alsoPost {
			putMethods = "PUT POST"
		}
		if special.read != nil {
			get, list = special.read, special.read
		}
		all = append(all,
			route{methods: putMethods, path: kind.Path, handler: conditional(h.put), revokes: true, params: withConditions(writeParams), body: requiredBody, action: kind.Actions().Put, findOut: findOut},
			route{methods: "DELETE", path: kind.Path, handler: conditional(h.delete), params: withConditions(deleteParams), findOut: findOut})
		if !special.ownReads {
			all = append(all, route{methods: "GET", path: kind.Path, handler: get}, route{methods: "GET", path: kind.ListPath(), handler: list})
		}
	}
	return all
}

// recordHandlers has the handlers of one kind.
type recordHandlers struct{ kind *resource.Kind }

func (h recordHandlers) name(r *request) (name resource.Name) {
	for _, parameter := range h.kind.Parameters() {
		name = append(name, r.segment(parameter))
	}
	return name
}

// createdWithWarnings is the response to a PUT of a record.
type createdWithWarnings struct {
	Created  bool     `json:"created"`
	Warnings []string `json:"warnings,omitempty"`
}

// put replaces the whole record.
func (h recordHandlers) put(s *server, ctx context.Context, r *request) (answer, error) {
	body, err := decodeRecord(h.kind, r.body)
	if err != nil {
		return answer{}, err
	}
	isNew, warnings, err := s.store.Records.PutBody(ctx, r.who, h.kind, h.name(r), body)
	if stored := specialAPIs[h.kind].stored; stored != nil {
		return stored(createdWithWarnings{isNew, warnings}), err
	}
	return ok(createdWithWarnings{isNew, warnings}), err
}

func (h recordHandlers) delete(s *server, ctx context.Context, r *request) (answer, error) {
	existed, err := s.store.Records.Delete(ctx, r.who, h.kind, h.name(r), r.flag("force"))
	return foundOne(existed), err
}

func (h recordHandlers) get(s *server, ctx context.Context, r *request) (answer, error) {
	records, err := s.store.Records.Records(ctx, r.who, h.kind, h.name(r))
	if err != nil {
		return answer{}, err
	}
	return ok(h.shown(records[0])), nil
}

func (h recordHandlers) list(s *server, ctx context.Context, r *request) (answer, error) {
	count, records, err := s.store.Records.RecordsSeq(ctx, r.who, h.kind, nil)
	return long(object{{"count", count}, {h.kind.Plural(), arrayOf(records, h.shown)}}), err
}

func (h recordHandlers) shown(r records.Record) object {
	shown, body := object{{"name", r.Name}}, resource.BodyOf(r.Settings)
	for _, f := range h.kind.Fields {
		if value, set := body[f.Key]; set && string(value) != "null" {
			shown = append(shown, member{f.Key, value})
		}
	}
	return append(shown, member{"creation", r.Created}, member{"creator", r.Creator})
}

func recordNotFound(_ *request, e *auth.NotFoundError) *fault {
	return &fault{status: http.StatusNotFound, kind: "resource_not_found_exception", reason: e.Error()}
}

// decodeRecord reads the body of a PUT.
func decodeRecord(kind *resource.Kind, text []byte) (resource.Body, error) {
	p, body := newParser(kind.Operation("put")+"_request", text), resource.Body{}
	fields := p.recordFields(kind.Fields, body)
	if kind == resource.RoleMappings {
		fields = p.withoutTemplates(fields)
	}
	if err := p.document(fields); err != nil {
		return nil, err
	}
	if key := specialAPIs[kind].required; key != "" && body[key] == nil {
		return nil, illegalArgument("Required [%s]", key)
	}
	return body, nil
}

// recordFields is the target of an object with these fields.
func (p *parser) recordFields(fields []resource.Field, body resource.Body) func(key string) any {
	return func(key string) any {
		if f, known := resource.Lookup(fields, key); known {
			return reader(func() error { return p.recordField(f, body) })
		}
		return nil
	}
}

// recordField reads the value of a field into the body, in the one form that its Go type has.
func (p *parser) recordField(f resource.Field, body resource.Body) (err error) {
	switch f.Type {
	case resource.Word, resource.Prose, resource.Certificates:
		var text *string
		if err = p.field(f.Key, &text); text != nil {
			resource.Set(body, f.Key, *text)
		}
	case resource.Expiry:
		err = p.expiry(f.Key, body)
	case resource.Bool:
		var on bool
		err = p.field(f.Key, &lenientBool{&on})
		resource.Set(body, f.Key, on)
	case resource.Names, resource.Limit:
		var names []string
		err = p.field(f.Key, &texts{into: &names})
		resource.Set(body, f.Key, names)
	case resource.Claims:
		var claims map[string]string
		err = p.claims(&claims)()
		resource.Set(body, f.Key, claims)
	case resource.KeySet, resource.Object:
		var set json.RawMessage
		err = p.anyObject(&set)()
		body[f.Key] = set
	case resource.Rules:
		rules := map[string]resource.Body{}
		err = p.object(func(name string) any {
			rules[name] = resource.Body{}
			return reader(func() error { return p.object(p.recordFields(f.Fields, rules[name])) })
		})
		resource.Set(body, f.Key, rules)
	}
	return err
}

// expiry reads the end of a rule. Unlike other fields, it refuses null, which would make the rule permanent.
func (p *parser) expiry(key string, body resource.Body) error {
	var value json.RawMessage
	if err := p.Decode(&value); err != nil {
		return p.Malformed(err)
	}
	var text string
	_ = json.Unmarshal(value, &text) // any other type is refused as an empty string
	t, err := timevalue.ParseInstant(text)
	if err != nil {
		return p.refuse("[%s] %s; leave the key out for a permanent rule", key, err)
	}
	resource.Set(body, key, timevalue.InstantText(t))
	return nil
}

// claims reads the conditions of a trust. A number or a boolean stands for its text, as in a JWT.
func (p *parser) claims(into *map[string]string) reader {
	return func() error {
		*into = map[string]string{}
		return p.object(func(name string) any {
			return reader(func() error {
				var value json.RawMessage
				if err := p.Decode(&value); err != nil {
					return p.Malformed(err)
				}
				text := string(value)
				switch value[0] {
				case '[', '{', 'n':
					return p.refuse("claim [%s] must have one value; create a trust for each alternative, and name a nested claim with a JSON pointer such as /kubernetes.io/namespace", name)
				case '"':
					_ = json.Unmarshal(value, &text) // Decode has checked it
				}
				(*into)[name] = text
				return nil
			})
		})
	}
}
