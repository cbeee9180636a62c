package httpapi

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"jeton/internal/codes"
)

// check validates the value of the parameter name.
type check func(name, value string) error

// params are query parameters with the checks of their values.
type params map[string]check

// commonParams are valid for every route. human and error_trace have no effect: responses have
// no figures to format and no stack traces.
var commonParams = params{
	"pretty":      boolean,
	"human":       boolean,
	"error_trace": boolean,
	"format":      oneOf("json"),
	"filter_path": anything,
	"timeout":     timeValue,
}

var (
	// refresh has no effect: an acknowledged change is always visible.
	writeParams = params{"refresh": refresh}

	forceParams   = params{"refresh": refresh, "force": boolean}
	detailParams  = params{"detail": boolean, "match": anything}
	accountParams = params{"type": anything, "with_profile_uid": boolean}
	serviceParams = params{"service": anything}
	unusedParams  = params{"unused_for": timeValue}

	// There are no shards, so every condition on them holds.
	healthParams = params{
		"wait_for_status":                 oneOf("green", "yellow", "red"),
		"wait_for_nodes":                  nodeCount,
		"wait_for_events":                 anything,
		"wait_for_no_relocating_shards":   boolean,
		"wait_for_no_initializing_shards": boolean,
		"wait_for_active_shards":          anything, // all are active: there are none
		"expand_wildcards":                anything, // of indices
		"level":                           oneOf("cluster", "indices", "shards"),
		"local":                           boolean,
		"master_timeout":                  timeValue,
	}

	// bytes, time, include_unloaded_segments and expand_wildcards have no effect: no
	// column shows sizes, times or indices.
	catParams = params{
		"format":                    oneOf("json", "text", "txt"),
		"help":                      boolean,
		"v":                         boolean,
		"h":                         anything,
		"s":                         catSort,
		"bytes":                     anything,
		"time":                      anything,
		"full_id":                   boolean, // ids are always whole
		"include_unloaded_segments": boolean,
		"expand_wildcards":          anything,
		"local":                     boolean,
		"master_timeout":            timeValue,
	}

	nodesParams = params{"flat_settings": boolean} // no settings of nodes are shown

	// master_timeout has no effect: timeout limits the whole request.
	settingsParams    = params{"flat_settings": boolean, "include_defaults": boolean, "master_timeout": timeValue}
	putSettingsParams = params{"flat_settings": boolean, "master_timeout": timeValue}

	probeParams = params{"verbose": boolean}

	// with_profile_uid has no effect: no user has a profile.
	userParams = params{"with_profile_uid": boolean}

	// source replaces the body, for clients that cannot send one with GET. Only requests
	// that read take it: other bodies may hold a secret, and URLs are logged.
	sourceParams       = params{"source": anything, "source_content_type": sourceType}
	accountQueryParams = params{"source": anything, "source_content_type": sourceType, "with_profile_uid": boolean}
	userQueryParams    = params{"source": anything, "source_content_type": sourceType, "with_profile_uid": boolean, "typed_keys": boolean}

	restoreParams = params{"id": anything, "bring_back": boolean, "dry_run": boolean}

	clearRealmParams = params{"usernames": anything}
)

// checkParams refuses parameters that the route does not have, and invalid values.
func (r *request) checkParams() error {
	if len(r.params) == 0 {
		return nil // sorting would allocate
	}
	var unknown []string
	for _, name := range slices.Sorted(maps.Keys(r.params)) {
		check, ok := r.checkOf(name)
		if !ok {
			unknown = append(unknown, name)
			continue
		}
		if err := check(name, r.params[name]); err != nil {
			return err
		}
	}
	if len(unknown) > 0 {
		return unrecognized(r, unknown)
	}
	return nil
}

// checkOf returns the check of a parameter; ok is false if the route does not have it.
func (r *request) checkOf(name string) (c check, ok bool) {
	c, ok = r.route.params[name]
	if !ok {
		c, ok = commonParams[name]
	}
	return c, ok
}

func unrecognized(r *request, unknown []string) error {
	known := slices.AppendSeq(slices.Collect(maps.Keys(r.route.params)), maps.Keys(commonParams))
	var list []string
	for _, name := range unknown {
		list = append(list, "["+name+"]"+didYouMean(name, known))
	}
	noun := "parameter"
	if len(unknown) > 1 {
		noun = "parameters"
	}
	return codes.UnknownParameter.Wrap(illegalArgument("request [%s] contains unrecognized %s: %s", r.path, noun, strings.Join(list, ", ")))
}

func anything(string, string) error { return nil }

func boolean(_, value string) error {
	if value == "" || value == "true" || value == "false" {
		return nil
	}
	return illegalArgument("Failed to parse value [%s] as only [true] or [false] are allowed.", value)
}

func refresh(_, value string) error {
	if value == "wait_for" || boolean("", value) == nil {
		return nil
	}
	return illegalArgument("Unknown value for refresh: [%s].", value)
}

func sourceType(_, value string) error {
	if parseMediaRange(value).json() {
		return nil
	}
	return illegalArgument("Unknown value for source_content_type [%s]", value)
}

func timeValue(name, value string) error {
	_, err := parseTime(name, value)
	return err
}

// oneOf accepts the values in any case; request.choice returns the value in lower case.
func oneOf(values ...string) check {
	return func(name, value string) error {
		if slices.Contains(values, strings.ToLower(value)) {
			return nil
		}
		return illegalArgument("unsupported value [%s] of parameter [%s]: it must be one of [%s]",
			value, name, strings.Join(values, ", "))
	}
}

// illegalArgument refuses an invalid argument of a request.
func illegalArgument(format string, args ...any) *fault {
	return &fault{status: http.StatusBadRequest, kind: "illegal_argument_exception", reason: fmt.Sprintf(format, args...)}
}
