package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/labstack/echo/v4"

	"jeton/auth"
)

// Jeton's own headers, which show how a request was decided.
const (
	readHeader      = "X-Jeton-Read"
	confirmedHeader = "X-Jeton-Confirmed"
	pendingHeader   = "X-Jeton-Pending"
	warningHeader   = "X-Jeton-Warning"
	noteHeader      = "X-Jeton-Note"
	namesakeHeader  = "X-Jeton-Namesake"
	errorHeader     = "X-Jeton-Error"
)

// setReportHeaders runs when the status is known and nothing has been sent. It reports how many
// members confirmed a revocation only if the change is acknowledged.
func setReportHeaders(response *echo.Response, r *request, report *auth.Report) {
	if read := report.Read(); read != "" {
		response.Header().Set(readHeader, read)
	}
	setWorkloadHeaders(response.Header(), r.who)
	if c, ok := report.Confirmation(); ok && acknowledges(r, response.Status) {
		response.Header().Set(confirmedHeader, fmt.Sprintf("%d/%d", c.Confirmed, c.Members))
	}
	// Also with an error: a request that revokes several things may have made some of its changes.
	if pending := report.Pending(); pending != "" {
		response.Header().Set(pendingHeader, pending)
	}
	if namesakes := report.Namesakes(); namesakes != "" {
		r.warn(namesakes)
		response.Header().Set(namesakeHeader, "true")
	}
	if r.warn(report.Warning()); len(r.warnings) > 0 {
		response.Header().Set(warningHeader, strings.Join(r.warnings, ". "))
	}
	if r.etag != "" {
		response.Header().Set("ETag", `"`+r.etag+`"`)
	}
	if note := report.Note(); note != "" {
		response.Header().Set(noteHeader, note)
	}
	if len(r.changeCodes) > 0 && response.Status == http.StatusOK {
		response.Header().Set(errorHeader, r.changeCodes.Encode())
	}
}

// warn adds a sentence to the response's warning header. It ignores "".
func (r *request) warn(warning string) {
	if warning != "" && !slices.Contains(r.warnings, warning) {
		r.warnings = append(r.warnings, warning)
	}
}

// acknowledges reports whether the response says that a change is in force. A DELETE that found
// nothing also counts.
func acknowledges(r *request, status int) bool {
	return status/100 == 2 || status == http.StatusNotFound && r.method == http.MethodDelete
}
