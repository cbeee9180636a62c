package httpapi

import (
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/model/clustersettings"
)

func TestMetricsHaveTheRequestedFormat(t *testing.T) {
	var accepted string
	address := serve(t, Config{Metrics: func(accept string) (string, []byte, error) {
		accepted = accept
		return "text/plain; version=0.0.4", []byte("jeton_x 1\n"), nil
	}})
	a := exchange(t, address, "GET /metrics\nAccept: application/openmetrics-text;version=1.0.0;q=0.6,*/*;q=0.1")
	if a.status != http.StatusOK || a.body != "jeton_x 1\n" || a.header.Get("Content-Type") != "text/plain; version=0.0.4" {
		t.Errorf("%d %q %q", a.status, a.header.Get("Content-Type"), a.body)
	}
	if accepted != "application/openmetrics-text;version=1.0.0;q=0.6,*/*;q=0.1" {
		t.Errorf("accepted %q", accepted)
	}
}

func TestMetricsNeedAPrivilege(t *testing.T) {
	asked := false
	address := serve(t, Config{Metrics: func(string) (string, []byte, error) {
		asked = true
		return textType, []byte("secret numbers"), nil
	}})
	a := exchange(t, address, "GET /metrics\nAuthorization: "+asJoe)
	if a.status != http.StatusForbidden || !strings.Contains(a.body, "granted by the cluster privileges [monitor,manage,all]") || asked {
		t.Errorf("%d %s, asked %v", a.status, a.body, asked)
	}
}

func TestMetricsThatCannotBeCollectedAreAnError(t *testing.T) {
	address := serve(t, Config{Metrics: func(string) (string, []byte, error) {
		return "", nil, errors.New("two collectors have one name")
	}})
	if a := exchange(t, address, "GET /metrics"); a.status != http.StatusInternalServerError {
		t.Errorf("%d %s", a.status, a.body)
	}
	if a := exchange(t, serve(t, Config{}), "GET /metrics"); a.status != http.StatusOK || a.body != "" {
		t.Errorf("%d %s", a.status, a.body)
	}
}

func TestEachRequestIsObservedOnceByItsRoute(t *testing.T) {
	const token = "/_security/service/elastic/fleet-server/credential/token/"
	var seen []Observation
	address := serve(t, Config{Observe: func(o Observation) { seen = append(seen, o) }})
	elastic := &Authentication{OutcomeAccepted, "reserved", "realm", "lease"}
	for request, want := range map[string]Observation{
		"GET /":                                                        {"GET", "/", 200, 0, elastic},
		"GET /\nAuthorization: " + asJoe:                               {"GET", "/", 403, 0, &Authentication{OutcomeAccepted, "default_file", "realm", "file"}},
		"GET /\nAuthorization: " + asFleet:                             {"GET", "/", 200, 0, &Authentication{OutcomeAccepted, "_service_account", "token", "lease"}},
		"GET /?hush=1":                                                 {"GET", "/", 400, 0, elastic},
		"DELETE " + token + "hush":                                     {"DELETE", tokenPath, 404, 0, elastic},
		"POST " + token + "x\nX-Request-Id: no-leader":                 {"POST", tokenPath, 503, 0, elastic},
		"POST " + token + "x\nX-Request-Id: panic":                     {"POST", tokenPath, 500, 0, elastic},
		"GET /\nAuthorization: none":                                   {"GET", "/", 401, 0, &Authentication{OutcomeRefused, none, none, none}},
		"GET /\nAuthorization: ApiKey junk":                            {"GET", "/", 401, 0, &Authentication{OutcomeRefused, none, none, none}},
		"GET /\nAuthorization: Basic Ym9iOndyb25n":                     {"GET", "/", 401, 0, &Authentication{OutcomeRefused, none, "realm", "round"}},
		"GET /\nAuthorization: Bearer $wrong":                          {"GET", "/", 401, 0, &Authentication{OutcomeRefused, none, "token", "round"}},
		"GET /\nAuthorization: Bearer $wrong\nX-Request-Id: no-leader": {"GET", "/", 503, 0, &Authentication{OutcomeUndecided, none, "token", none}},
		"GET /?timeout=soon\nAuthorization: Bearer $wrong":             {"GET", "/", 400, 0, nil},
		"GET /livez\nAuthorization: none":                              {"GET", "/livez", 200, 0, nil},
		"GET /hush":                                                    {"GET", none, 400, 0, nil},
		"PURGE /":                                                      {"other", none, 405, 0, nil},
		"OPTIONS /\nAuthorization: none":                               {"OPTIONS", none, 200, 0, nil},
		// Only the lookup for the authentication counts, not those of the handler.
		"GET /_jeton/backup/_restore/r1": {"GET", "/_jeton/backup/_restore/:id", 404, 0, elastic},
	} {
		seen = nil
		exchange(t, address, request)
		if len(seen) != 1 || seen[0].Took <= 0 || seen[0].Took > time.Minute {
			t.Fatalf("%s: %+v", request, seen)
		}
		if seen[0].Took = 0; !reflect.DeepEqual(seen[0], want) {
			t.Errorf("%s:\n%+v %+v, want\n%+v %+v", request, seen[0], seen[0].Authentication, want, want.Authentication)
		}
	}
}

// Metrics keep a label as long as the process runs, so clients must not be able to create
// labels.
func TestEveryMethodOfTheRoutesIsObservedByName(t *testing.T) {
	for method, rt := range eachRoute {
		if !slices.Contains(observedMethods, method) {
			t.Errorf("%s %s is observed as another method", method, rt.path)
		}
	}
}

func TestReadyzShowsTheLeaseAndTheMode(t *testing.T) {
	const asks = "each decision costs a round trip to the leader\n"
	for _, c := range []struct {
		mode  string
		lease int64 // milliseconds
		want  string
	}{
		{"lease", 4949, "[+]lease ok: 4.9s left\n"},
		{"lease", 0, "[!]lease none: " + asks},
		{"quorum", 1000, "[!]consistency quorum: " + asks},
		{"available", 1000, "[+]lease ok: 1s left\n[!]consistency available: without a leader, answers may be as old as 10m0s\n"},
	} {
		w := newWorld()
		w.stats.LeaseMillis = c.lease
		w.ask(`PUT /_cluster/settings {"persistent":{"auth.consistency":"` + c.mode + `"}}`)
		if want := "[+]http ok\n[+]cluster ok\n" + c.want + "[+]failure_tolerance ok: 1\nreadyz check passed\n"; w.ask("GET /readyz?verbose").Body.String() != want {
			t.Errorf("%s, want %s", w.ask("GET /readyz?verbose").Body, want)
		}
		if a := w.ask("GET /readyz"); a.Code != http.StatusOK || a.Body.String() != "ok\n" {
			t.Errorf("%d %q", a.Code, a.Body)
		}
	}
}

func TestReadyzWarnsIfOneMoreFailureStopsTheCluster(t *testing.T) {
	for want, change := range map[string]func(*world){
		"[!]failure_tolerance unknown: no recent report from a leader\n":                                        func(w *world) { w.overview = nil },
		"[+]failure_tolerance ok: 0: a cluster needs three voters to survive the loss of one\n":                 func(w *world) { w.ask("POST /_jeton/nodes/node2/_demote") },
		"[!]failure_tolerance 0: one more failure stops the cluster; `jeton node list` shows what is missing\n": func(w *world) { w.overview.FailureTolerance = 0 },
		"[+]failure_tolerance ok: 2\n": func(w *world) { w.overview.FailureTolerance = 2 },
	} {
		w := newWorld()
		change(w)
		if a := w.ask("GET /readyz?verbose"); a.Code != http.StatusOK || !strings.Contains(a.Body.String(), want) {
			t.Errorf("%d %s, want %s", a.Code, a.Body, want)
		}
	}
}

func TestHealthShowsAModeOtherThanLease(t *testing.T) {
	for mode, want := range map[string]string{
		clustersettings.Lease:     `{"cluster_name":"jeton"}`,
		clustersettings.Quorum:    `{"cluster_name":"jeton","jeton":{"consistency":"quorum"}}`,
		clustersettings.Available: `{"cluster_name":"jeton","jeton":{"consistency":"available"}}`,
	} {
		w := newWorld()
		w.ask(`PUT /_cluster/settings {"persistent":{"auth.consistency":"` + mode + `"}}`)
		if a := w.ask("GET /_cluster/health?filter_path=cluster_name,jeton"); a.Body.String() != want {
			t.Errorf("%s: %s, want %s", mode, a.Body, want)
		}
	}
}
