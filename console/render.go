package console

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"

	"jeton/internal/codes"
	"jeton/internal/text/safetext"
	"jeton/internal/text/shell"
	"jeton/model/remedy"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/ops/finding"
	"jeton/store/tokens"
)

// staticPath changes with the files, so that browsers may keep them.
var staticPath = func() string {
	sum := sha256.New()
	for _, name := range []string{"static/console.css", "static/console.js"} {
		text, err := files.ReadFile(name)
		if err != nil {
			panic(err)
		}
		sum.Write(text)
	}
	return root + "static/" + hex.EncodeToString(sum.Sum(nil)[:6])
}()

func static(w http.ResponseWriter, r *http.Request) {
	if r.PathValue("version") == path.Base(staticPath) {
		w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	r.URL.RawQuery = "" // a redirect would repeat it
	http.ServeFileFS(w, r, files, "static/"+r.PathValue("file"))
}

// pageTemplates has a template for each file in pages, by its name. Each is parsed when it is first
// used, because parsing all of them is most of the time that a small node takes to start.
type pageTemplates map[string]func() *template.Template

// parsePages returns the pages, each with the layout around it.
func parsePages(now func() time.Time) pageTemplates {
	base := sync.OnceValue(func() *template.Template { return parseLayout(now) })
	names, err := fs.Glob(files, "pages/*.html")
	if err != nil {
		panic(err)
	}
	pages := pageTemplates{}
	for _, name := range names {
		pages[strings.TrimSuffix(path.Base(name), ".html")] = sync.OnceValue(func() *template.Template {
			return template.Must(template.Must(base().Clone()).ParseFS(files, name))
		})
	}
	return pages
}

func parseLayout(now func() time.Time) *template.Template {
	return template.Must(template.New("layout.html").Funcs(template.FuncMap{
		"ago": func(ms int64) string { return distance(now(), time.UnixMilli(ms)) },
		// Uses are recorded by the hour.
		"used": func(hour int64) string {
			if t := time.UnixMilli(hour); now().Sub(t) >= time.Hour {
				return distance(now(), t)
			}
			return "this hour"
		},
		"rotationDue": func(t tokens.TokenInfo) bool {
			return finding.Token{Created: t.Created, LastUsed: t.LastUsed, Expires: t.Expires, Renewable: t.Renewable, RenewalOverdue: t.RenewalOverdue}.RotationDue(now())
		},
		"utc":           func(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04 UTC") },
		"past":          func(ms int64) bool { return ms != 0 && !time.UnixMilli(ms).After(now()) },
		"join":          strings.Join,
		"names":         formatNames,
		"entered":       entered,
		"escaped":       escaped,
		"thousands":     thousands,
		"phrase":        codes.ReasonPhrase,
		"inWords":       inWords,
		"spaced":        func(code string) string { return strings.ReplaceAll(code, "_", " ") },
		"ruleDurations": func() []resource.Option { return ruleDurations },
		"capital":       capital,
		"count":         count,
		"claim":         claimName,
		"metadata":      metadataOf[json.RawMessage],
		"roleMetadata":  metadataOf[map[string]any],
		"platforms":     func() map[string]string { return platforms },
		"rolesVersion":  rolesVersion,
		"limited":       func(roles []string) bool { return roles != nil },
		"sentence":      func(text string) string { return sentence(errors.New(text)) },
		"command":       shell.Command,
		"enroll":        remedy.Enroll,
		"reenroll":      remedy.Reenroll,
		"repair":        remedy.Repair,
		"commandWith":   shell.CommandWithFlags,
		"quote":         shell.Quote,
		// Long lists are folded.
		"first":       func(n int, names []string) []string { return names[:min(n, len(names))] },
		"after":       func(n int, names []string) []string { return names[min(n, len(names)):] },
		"firstItems":  firstRows[string],
		"firstGrants": firstRows[service.Grant],
		"firstCalls":  firstRows[service.Calls],
		"firstGuards": firstRows[service.Guard],
		"contact": func(d time.Duration) string {
			if d < time.Second {
				return "now"
			}
			return d.Round(time.Second).String()
		},
		"times": func(a, b int) int { return a * b },
		"sub":   func(a, b float64) float64 { return a - b },
	}).ParseFS(files, "pages/layout.html", "pages/parts/*.html"))
}

// inWords returns a finding's title as a heading. A title may end with the code of a reason, for those who search logs.
func inWords(title string) string {
	if subject, code, found := strings.Cut(title, ": "); found {
		return subject + ": " + codes.ReasonPhrase(code)
	}
	return title
}

// entered returns what somebody has typed as the value of a field, without credentials.
func entered(text string) template.HTML { return escaped(safetext.RedactTokens(text)) }

// escaped returns a text as the value of a field. Hidden characters become character references, so
// that the form sends them again as they were.
func escaped(text string) template.HTML {
	var value strings.Builder
	for _, r := range template.HTMLEscapeString(text) {
		if safetext.Hidden(r) {
			fmt.Fprintf(&value, "&#%d;", r)
		} else {
			value.WriteRune(r)
		}
	}
	return template.HTML(value.String())
}

// metadataOf returns the members of a JSON object as texts: strings as they are, and the others in
// JSON. It leaves out Jeton's marks, which begin with an underscore.
func metadataOf[T json.RawMessage | map[string]any](metadata T) map[string]string {
	var members map[string]json.RawMessage
	if object, err := json.Marshal(metadata); err != nil || json.Unmarshal(object, &members) != nil {
		return nil
	}
	texts := map[string]string{}
	for name, value := range members {
		text := string(value)
		_ = json.Unmarshal(value, &text) // it stays JSON unless it is a string
		if !strings.HasPrefix(name, "_") {
			texts[name] = text
		}
	}
	return texts
}

// distance describes a time as people say it: 3 h ago, in 5 d.
func distance(now, t time.Time) string {
	d := t.Sub(now).Round(time.Minute)
	text := "in %s"
	if d < 0 {
		d, text = -d, "%s ago"
	}
	switch {
	case d < time.Minute:
		return "now"
	case d < 2*time.Hour:
		return fmt.Sprintf(text, fmt.Sprintf("%d min", int(d.Minutes())))
	case d.Round(time.Hour) < 2*24*time.Hour:
		return fmt.Sprintf(text, fmt.Sprintf("%d h", int(d.Round(time.Hour).Hours())))
	case d < 2*365*24*time.Hour:
		return fmt.Sprintf(text, fmt.Sprintf("%d days", int(d.Round(24*time.Hour).Hours()/24)))
	}
	return fmt.Sprintf(text, fmt.Sprintf("%d years", int(d.Hours()/24/365)))
}
