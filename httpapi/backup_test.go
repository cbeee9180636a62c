package httpapi

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/labstack/echo/v4"

	"jeton/auth"
	"jeton/ops"
)

// unlocked is the line that goes before a backup of the world's.
const unlocked = "{\"passphrase\":\"correct horse\"}\n"

func (w *world) backup() string {
	return w.ask(`POST /_jeton/backup {"passphrase":"correct horse"}`).Body.String()
}

func TestThePassphraseIsInALineBeforeTheBackup(t *testing.T) {
	w := newWorld()
	for body, want := range map[string]string{
		w.backup():            `"ca":"same"`,
		unlocked + w.backup(): `"ca":"same"`,
		"{\"passphrase_base64\":\"Y29ycmVjdCBob3JzZQ==\"}\n" + w.backup(): `"ca":"same"`,
		"{\"passphrase_base64\":\"YW5vdGhlcg==\"}\n" + w.backup():         "the passphrase is not the one that sealed",
		"{\"passphrase_base64\":\"?\"}\n" + w.backup():                    "must be base64",
		"{\"passphrase\":\"another\"}\n" + w.backup():                     "the passphrase is not the one that sealed",
		"{\"passphrase\":\"correct horse\"}":                              "the line before the backup is longer than any passphrase",
		"{\"pass\":\"correct horse\"}\n" + w.backup():                     "unknown field [pass]",
		"{" + strings.Repeat(" ", 1<<17):                                  "the line before the backup is longer than any passphrase",
	} {
		if a := w.ask("POST " + restorePath + " " + body); !strings.Contains(a.Body.String(), want) {
			t.Errorf("%.60q: %d %s", body, a.Code, a.Body)
		}
	}
}

// A backup may be larger than other bodies, and is read while it arrives.
func TestARestoreHasItsOwnSizeLimit(t *testing.T) {
	w := newWorld()
	backup := w.backup()
	address := serve(t, w.with(Config{MaxContentLength: 16}))
	const head = "POST /_jeton/backup/_restore?id=r1 HTTP/1.1\r\nHost: jeton\r\nConnection: close\r\nAuthorization: " + asElastic + "\r\n"
	if a := send(t, address, "POST", head+"Content-Length: "+strconv.Itoa(len(backup))+"\r\n\r\n"+backup); a.status != http.StatusOK {
		t.Errorf("%d %s", a.status, a.body)
	}
	late := serve(t, Config{RequestTimeout: MinTimeout})
	if a := send(t, late, "POST", head+"Content-Length: 18\r\n\r\neigh"); a.status != http.StatusRequestTimeout {
		t.Errorf("a part that does not arrive: %d %s", a.status, a.body)
	}
}

func TestTheReportOfARestoreCanBeReadAgain(t *testing.T) {
	w := newWorld()
	address, backup := serve(t, w.with(Config{})), w.backup()
	const restore = "POST /_jeton/backup/_restore?id=r1&bring_back"
	f, _ := describe(&request{}, &ops.RestoreError{ID: "r1", Err: auth.ErrOutcomeUnknown})
	if f.kind != "outcome_unknown_exception" || !strings.HasSuffix(f.reason, "send it again with [?id=r1], which is safe") {
		t.Errorf("%+v", f)
	}
	w.ask("PUT /_security/role/later {}")
	done := exchange(t, address, restore+"\nX-Jeton-Confirm: true\n\n"+backup)
	const (
		want = `{"id":"r1","at":"2025-12-31T23:00:00Z","by":"elastic","dry_run":false,"bring_back":true,"foreign":false,"backup":{"cluster_uuid":"Xk2","cluster_name":"jeton","index":`
		then = `"made":"2025-12-31T23:00:00Z","version":"1.0.0"},"elastic_password":"kept",`
	)
	if done.status != http.StatusOK || !strings.HasPrefix(done.body, want) || !strings.Contains(done.body, then) {
		t.Errorf("%d %s", done.status, done.body)
	}
	for id, status := range map[string]int{"": 200, "/r1": 200, "/r2": 404} {
		if a := w.ask("GET /_jeton/backup/_restore" + id); a.Code != status || status == 200 && a.Body.String() != strings.Replace(done.body, `"ca":"same",`, "", 1) {
			t.Errorf("%s: %d %s", id, a.Code, a.Body)
		}
	}
}

// torn fails while it is written.
func torn(w io.Writer) error {
	_, _ = io.WriteString(w, "half")
	return errors.New("disk is gone")
}

// A backup that fails half-way must not look complete to the client.
func TestAnIncompleteBackupIsNotACompleteResponse(t *testing.T) {
	e := echo.New()
	e.GET("/", func(c echo.Context) error { return sendStream(c, http.StatusOK, textType, torn) })
	server := httptest.NewServer(e)
	defer server.Close()
	res, err := http.Get(server.URL)
	if err != nil {
		return
	}
	defer res.Body.Close()
	if text, err := io.ReadAll(res.Body); err == nil {
		t.Errorf("read to its end: %d %q", res.StatusCode, text)
	}
}

func TestABackupAboveTheLimitIsRefusedBeforeItIsSent(t *testing.T) {
	w := newWorld()
	address := serve(t, w.with(Config{}))
	const head = "POST /_jeton/backup/_restore?dry_run HTTP/1.1\r\nHost: jeton\r\nExpect: 100-continue\r\nAuthorization: " + asElastic + "\r\n"
	a := send(t, address, "POST", head+"Content-Length: "+strconv.Itoa(513<<20)+"\r\n\r\n")
	if a.status != http.StatusRequestEntityTooLarge || !strings.Contains(a.body, "larger than 512 MiB") {
		t.Errorf("%d %s", a.status, a.body)
	}
}

func TestALongPassphraseThatASaveAcceptsOpensTheBackup(t *testing.T) {
	w := newWorld()
	line := `{"passphrase":"` + strings.Repeat("p", 100<<10) + `"}`
	saved := w.ask("POST /_jeton/backup " + line).Body.String()
	if a := w.ask("POST " + restorePath + " " + line + "\n" + saved); a.Code != http.StatusOK {
		t.Errorf("%d %s", a.Code, a.Body)
	}
}
