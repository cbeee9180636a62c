package httpapi

import (
	"net/http"

	"github.com/labstack/echo/v4"
)

// responseWriter carries a request through echo's router, and sets the headers that depend on the status. echo's
// Context.Set and Response.Before could do both, but would allocate a map and several closures for each request.
type responseWriter struct {
	http.ResponseWriter
	response *echo.Response // writes to this responseWriter
	request  request
}

func requestOf(c echo.Context) *request { return &c.Response().Writer.(*responseWriter).request }

// WriteHeader implements http.ResponseWriter. echo calls it once, before any Write.
func (w *responseWriter) WriteHeader(status int) {
	r := &w.request
	r.server.setLoadHeaders(w.response, r)
	if r.showsReport {
		setReportHeaders(w.response, r, r.report)
	}
	r.endTurn() // the client may be slow to read the response
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap is for http.ResponseController.
func (w *responseWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
