package resource

import "jeton/security/service"

// Services say who may call what.
var Services = &Kind{
	Name:  "service",
	Help:  "A service is something that accounts call. Its rules say who may.",
	Path:  "/_jeton/service/:namespace/:name",
	Teams: true,
	Level: 4,
	New:   func() Settings { return new(service.Service) },
	Fields: []Field{
		{Key: "description", Type: Prose, Help: "What the service is for.", Usage: "`text` that says what the service is for", Label: "Description"},
		{Key: "url", Type: Word, AdminOnly: true, Unique: service.NormalURL, Flag: "service-url", Help: "Where callers reach it. This is also its OAuth audience.",
			Usage: "`URL` at which callers reach the service; this is also its OAuth audience",
			Label: "URL", Hint: "Where callers reach it, such as https://orders.example"},
		{Key: "upstream", Type: Word, AdminOnly: true, Help: "Where a gateway sends the requests that may pass.",
			Usage: "`URL` to which a guard or a gateway forwards the requests that it admits",
			Label: "Upstream", Hint: "Where a gateway sends its requests, such as http://127.0.0.1:8080"},
		{Key: "mode", Type: Word, Default: `"enforce"`, Choices: []string{service.Enforce, service.Observe}, Help: "`observe` refuses nobody, and records whom `enforce` would refuse.",
			Usage: "the `mode`: enforce, or observe, which refuses nobody and records whom enforce would refuse",
			Label: "Mode", Hint: "With observe, every request passes, and refusals are only counted"},
		{Key: "forward_keys", Type: Bool, AdminOnly: true, Help: "Passes imported keys, and values that Jeton does not know, on to the service.",
			Label: "Forward old keys", Hint: "The service gets imported keys, and values that Jeton does not know"},
		{Key: "token_header", Type: Word, Level: 5, AdminOnly: true, Help: "The only header that holds the credential, such as `X-API-Key`. The service then gets the caller's own `Authorization`.",
			Usage: "the only `header` that holds the credential, such as X-API-Key; the service then gets the caller's own Authorization",
			Label: "Token header", Hint: "The only header with the credential, such as X-API-Key. The service then gets the caller's own Authorization"},
		{Key: "challenge", Type: Word, Level: 5, Help: "With `basic`, a 401 offers only Basic, which clients such as git need.",
			Usage: "with basic as the `scheme`, a 401 offers only Basic, which clients such as git need",
			Label: "Challenge", Hint: "Write basic for clients that send the token as a password, such as git"},
		{Key: "cors_preflight", Type: Bool, Level: 5, Help: "Lets the preflight requests of browsers pass without an identity.",
			Label: "CORS preflights", Hint: "The preflight requests of browsers pass without an identity"},
		{Key: "outage", Type: Word, Level: 5, Help: "For how long known callers keep passing while no node can decide, up to `24h`. A revocation may then take that long to hold, and says so.",
			Usage: "`duration` for which a guard keeps admitting known callers while Jeton is down, up to 24h (default none: it fails closed)",
			Label: "Outage time", Hint: "Known callers keep passing for this long while no node can decide, such as 1h"},
		{Key: "public", Type: Names, OwnAdvice: true, Help: "Paths that need no credential.",
			Usage: "a `path` that needs no credential; repeat it for several",
			Label: "Public paths", Hint: "They need no credential, such as /healthz"},
		{Key: "allow", Type: Rules, Help: "The rules, by their names. A request passes if one of them admits it.",
			Label: "Rules", Hint: "A request passes if one rule admits it. A rule needs accounts, such as apps/*, or roles. Commas separate values. A path covers what is below it, and * stands for one segment.", Fields: []Field{
				{Key: "accounts", Type: Limit, Help: "The caller must be one of these accounts. `*` matches any text."},
				{Key: "roles", Type: Limit, Help: "The caller must have one of these roles."},
				{Key: "methods", Type: Limit, Help: "The request must have one of these methods. `GET` includes `HEAD`."},
				{Key: "paths", Type: Limit, Help: "The request must be at or below one of these paths. `*` stands for one segment."},
			}},
	},
	Examples: [2]string{
		`{"allow": {"web": {"accounts": ["shop/web"]}}}`,
		`{"description": "Takes orders", "mode": "observe", "public": ["/healthz"],
		  "challenge": "basic", "cors_preflight": true, "outage": "1h",
		  "allow": {"reports": {"accounts": ["billing/*"], "methods": ["GET"], "paths": ["/orders/*/invoice"]}}}`,
	},
}
