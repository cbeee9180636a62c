package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
)

const (
	jsonType   = "application/json"
	vendorType = "application/vnd.elasticsearch+json"
	textType   = "text/plain; charset=UTF-8"

	newestVersion = "9"
)

// versions are the supported values of compatible-with, newest first.
var versions = []string{newestVersion, "8", "7"}

// media is the format that a client asked for.
type media struct {
	header  string // Accept, as sent
	version string // of compatible-with; "" means plain JSON
	text    bool   // the client prefers text, or accepts anything
}

// legacy reports whether the client gets the response formats from before compatible-with=8,
// because it asked for plain JSON or for version 7.
func (m media) legacy() bool { return m.version == "" || m.version == "7" }

// contentType returns the type of a JSON response.
func (m media) contentType() string {
	if m.version == "" {
		return jsonType
	}
	return vendorType + ";compatible-with=" + m.version
}

// mediaRange is one entry of Accept, or a Content-Type.
type mediaRange struct {
	kind    string // lower case, without parameters
	version string // of compatible-with; the newest for a vendor type without
}

// parseMediaRange accepts any spacing and ignores other parameters.
func parseMediaRange(text string) mediaRange {
	kind, parameters, _ := strings.Cut(text, ";")
	r := mediaRange{kind: strings.ToLower(strings.TrimSpace(kind))}
	if r.kind != vendorType {
		return r
	}
	r.version = newestVersion
	for parameter := range strings.SplitSeq(parameters, ";") {
		name, value, _ := strings.Cut(parameter, "=")
		if strings.EqualFold(strings.TrimSpace(name), "compatible-with") {
			r.version = strings.Trim(strings.TrimSpace(value), `"`)
		}
	}
	return r
}

func (r mediaRange) json() bool { return r.kind == jsonType || r.kind == vendorType }

// parseAccept reads an Accept header. It ignores unsupported types, as RFC 9110 allows: the
// response is JSON then.
func parseAccept(header string) (media, error) {
	m := media{header: header, text: true}
	decided := false
	for entry := range strings.SplitSeq(header, ",") {
		r := parseMediaRange(entry)
		isText := r.kind == "text/plain" || r.kind == "*/*"
		if !decided && (r.json() || isText) {
			m.text, decided = isText, true
		}
		if m.version == "" {
			m.version = r.version
		}
	}
	if m.version != "" && !slices.Contains(versions, m.version) {
		err := wrongVersion("Accept version must be %s, but found %s. Accept=%s", supportedVersions(), m.version, header)
		m.version = ""
		return m, err
	}
	return m, nil
}

// checkContentType checks the type of a body. Content-Type and Accept must name the same
// version, or both none.
func (m media) checkContentType(header string) error {
	if strings.TrimSpace(header) == "" {
		return flat(http.StatusNotAcceptable, "Content-Type header is missing")
	}
	r := parseMediaRange(header)
	if !r.json() {
		return flat(http.StatusNotAcceptable, fmt.Sprintf("Content-Type header [%s] is not supported", header))
	}
	const both = "A compatible version is required on both Content-Type and Accept headers if either one has requested a compatible version%s. Accept=%s, Content-Type=%s"
	switch {
	case r.version != "" && !slices.Contains(versions, r.version):
		return wrongVersion("Content-Type version must be %s, but found %s. Content-Type=%s", supportedVersions(), r.version, header)
	case r.version == m.version, !namesVersion(header) && !namesVersion(m.header):
		return nil
	case r.version == "" || m.version == "":
		return wrongVersion(both, "", m.header, header)
	default:
		return wrongVersion(both, " and the compatible versions must match", m.header, header)
	}
}

// namesVersion is false for the vendor type without a version, which goes with plain JSON.
func namesVersion(header string) bool {
	return strings.Contains(strings.ToLower(header), "compatible-with")
}

// supportedVersions returns "either version 9, 8 or 7".
func supportedVersions() string {
	last := len(versions) - 1
	return "either version " + strings.Join(versions[:last], ", ") + " or " + versions[last]
}

// wrongVersion is the documented error for the version of a media type.
func wrongVersion(format string, args ...any) *fault {
	return &fault{
		status: http.StatusBadRequest,
		kind:   "media_type_header_exception",
		reason: "Invalid media-type value on headers [Accept, Content-Type]",
		cause:  &fault{kind: "status_exception", reason: fmt.Sprintf(format, args...)},
	}
}
