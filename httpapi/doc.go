// Package httpapi is Jeton's HTTP API. It turns HTTP requests into calls of
// the features (auth, store, protect and ops), and results and errors into Elasticsearch's responses.
//
// It owns routes, parameters, media types, JSON bodies, statuses and error
// texts. It does not know how anything is decided, stored or replicated. It is
// the only package that imports echo.
//
// Three tables describe the API, each in a file of its own:
//
//	routes.go  method and path → handler, parameters, body
//	params.go  parameter → valid values
//	errors.go  error of the domain → status, type, reason
//
// Every request takes the same path: accept and routed (accept.go) → handle
// (adapter.go), which authenticates, checks parameters and body, sets the
// deadline and calls the handler → respond (respond.go). A handler returns
// errors unchanged; fail (fail.go) turns them into responses.
package httpapi
