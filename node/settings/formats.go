package settings

import (
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"jeton/auth/audit"
	"jeton/fsm"
	"jeton/internal/text/bytesize"
	"jeton/internal/text/lazyregexp"
	"jeton/model/token"
)

// format says how a setting is written: parse stores the text in its field and reports whether
// it is valid; allowed describes valid texts.
type format struct {
	allowed  string
	parse    func(text string) bool
	secret   bool // errors must not quote the text
	duration bool
}

// into makes a format from a function that parses a text.
func into[T any](field *T, allowed string, read func(string) (T, bool)) format {
	return format{allowed: allowed, duration: reflect.TypeFor[T]() == reflect.TypeFor[time.Duration](), parse: func(text string) bool {
		v, ok := read(text)
		if ok {
			*field = v
		}
		return ok
	}}
}

// listFormat is into for a comma-separated list, which may also be written as in the file: [a, "b"].
func listFormat(field *[]string, allowed string, read func(string) ([]string, bool)) format {
	return into(field, allowed, func(text string) ([]string, bool) { return read(withoutBrackets(text)) })
}

// withoutBrackets turns [a, "b"] into a,b. The brackets of an IPv6 address stay.
func withoutBrackets(text string) string {
	inner, opens := strings.CutPrefix(strings.TrimSpace(text), "[")
	inner, closes := strings.CutSuffix(inner, "]")
	first, _, _ := strings.Cut(inner, "]")
	if _, err := netip.ParseAddr(first); !opens || !closes || err == nil {
		return text
	}
	var items []string
	for item := range strings.SplitSeq(inner, ",") {
		items = append(items, strings.Trim(strings.TrimSpace(item), `"'`))
	}
	return strings.Join(items, ",")
}

func nameFormat(field *string) format {
	return into(field, "1 to 255 visible characters without spaces", func(text string) (string, bool) {
		return text, text != "" && utf8.ValidString(text) && utf8.RuneCountInString(text) <= 255 &&
			!strings.ContainsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	})
}

func pathFormat(field *string) format {
	return into(field, "a path", func(text string) (string, bool) {
		return text, text != "" && !strings.ContainsRune(text, 0)
	})
}

func pathsFormat(field *[]string) format {
	return listFormat(field, "a list of paths", func(text string) ([]string, bool) {
		var list []string
		for p := range strings.SplitSeq(text, ",") {
			list = append(list, strings.TrimSpace(p))
		}
		return list, !slices.ContainsFunc(list, func(p string) bool { return !pathFormat(new(string)).parse(p) })
	})
}

// hostName is the form of a DNS name.
var hostName = lazyregexp.New(`^[A-Za-z0-9]([A-Za-z0-9._-]{0,251}[A-Za-z0-9])?\.?$`)

func hostFormat(field *string) format {
	return into(field, "an IP address, a host name, _local_, _site_, _global_ or 0.0.0.0, without a port, which http.port and transport.port set", func(text string) (string, bool) {
		switch text {
		case "_local_", "_site_", "_global_":
			return text, true
		}
		if a, err := parseAddress(text); err == nil {
			return text, !a.IsMulticast()
		}
		return text, hostName.MatchString(text)
	})
}

func isAddress(text string) bool {
	_, err := parseAddress(text)
	return err == nil
}

// parseAddress reads an IP address, an IPv6 one also in brackets.
func parseAddress(text string) (netip.Addr, error) {
	if inner, ok := strings.CutPrefix(text, "["); ok {
		text = strings.TrimSuffix(inner, "]")
	}
	a, err := netip.ParseAddr(text)
	return a.Unmap(), err
}

func portFormat(field *int) format {
	return into(field, "a whole number from 0 to 65535", func(text string) (int, bool) {
		n, err := strconv.ParseUint(text, 10, 16)
		return int(n), err == nil
	})
}

func boolFormat(field **bool) format {
	return into(field, "true or false", func(text string) (*bool, bool) {
		text = strings.ToLower(text) // YAML also writes True and TRUE
		v := text == "true"
		return &v, v || text == "false"
	})
}

func choiceFormat(field *string, choices ...string) format {
	return into(field, "one of "+strings.Join(choices, ", "), func(text string) (string, bool) {
		return text, slices.Contains(choices, text)
	})
}

func levelFormat(field *slog.Level) format {
	return into(field, "one of error, warn, info, debug", func(text string) (slog.Level, bool) {
		var l slog.Level
		known := slices.Contains([]string{"error", "warn", "info", "debug"}, strings.ToLower(text))
		return l, known && l.UnmarshalText([]byte(text)) == nil
	})
}

func hashingFormat(field *string) format {
	return into(field, "bcrypt, bcrypt4 to bcrypt14, or pbkdf2 and pbkdf2_stretch, which may end with _1000, _10000, _50000, _100000, _500000 or _1000000", func(text string) (string, bool) {
		_, err := token.ParseAlgorithm(text)
		return text, err == nil
	})
}

func durationFormat(field *time.Duration) format {
	units := map[string]int64{
		"ms": int64(time.Millisecond), "s": int64(time.Second), "m": int64(time.Minute),
		"h": int64(time.Hour), "d": 24 * int64(time.Hour),
	}
	return into(field, "a whole number above 0 with a unit (ms, s, m, h or d), such as 30s, and at most 106751d", func(text string) (time.Duration, bool) {
		n, ok := quantity(text, units, math.MaxInt64)
		return time.Duration(n), ok
	})
}

// durationBetween allows a duration from least to most.
func durationBetween(field *time.Duration, least, most time.Duration) format {
	var d time.Duration
	parse := durationFormat(&d).parse
	return into(field, "a time from "+short(least)+" to "+short(most)+", such as 20m", func(text string) (time.Duration, bool) {
		return d, parse(text) && least <= d && d <= most
	})
}

// short formats a duration without trailing zero units: 1h, not 1h0m0s.
func short(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

func sizeFormat(field *int64) format {
	return into(field, "a whole number above 0 with a unit (b, kb, mb or gb), such as 1mb, and less than 2gb", func(text string) (int64, bool) {
		bytes, ok := bytesize.Parse(text)
		return bytes, ok && bytes <= math.MaxInt32
	})
}

// quantity parses a whole number followed by a unit, in upper or lower case. The product
// must be between 1 and limit.
func quantity(text string, units map[string]int64, limit int64) (int64, bool) {
	text = strings.ToLower(text)
	digits := strings.TrimRight(text, "abcdefghijklmnopqrstuvwxyz")
	unit, known := units[text[len(digits):]]
	n, err := strconv.ParseInt(digits, 10, 64)
	if !known || err != nil || n < 1 || n > limit/unit {
		return 0, false
	}
	return n * unit, true
}

// eventsFormat is a list of events of the audit log.
func eventsFormat(field *[]string) format {
	return listFormat(field, "a list of "+audit.KindNames(), func(text string) ([]string, bool) {
		var names []string
		for name := range strings.SplitSeq(text, ",") {
			names = append(names, strings.TrimSpace(name))
		}
		_, err := audit.ParseKinds(names)
		return names, err == nil
	})
}

// countFormat allows a whole number from least to most.
func countFormat(field *int, least, most int) format {
	return into(field, fmt.Sprintf("a whole number from %d to %d", least, most), func(text string) (int, bool) {
		n, err := strconv.Atoi(text)
		return n, err == nil && least <= n && n <= most
	})
}

// featureLevelFormat refuses a level at which this release could change nothing.
func featureLevelFormat(field *int) format {
	f := countFormat(field, fsm.OldestLevel, 1000)
	f.allowed += "; a cluster of a lower level must first run 0.9.0 without this setting, or else stop all nodes; see `jeton docs upgrade`"
	return f
}

// maxListed bounds a list of names or hosts.
const maxListed = 100

// listAllowed describes the texts that listOf accepts.
func listAllowed(items string) string {
	return fmt.Sprintf("a list of %s, each once, and at most %d", items, maxListed)
}

// listOf splits a comma-separated text, which must not contain duplicates.
func listOf(text string, one func(string) (string, bool)) ([]string, bool) {
	var list []string
	for item := range strings.SplitSeq(text, ",") {
		v, ok := one(strings.TrimSpace(item))
		if !ok || len(list) == maxListed || slices.Contains(list, v) {
			return nil, false
		}
		list = append(list, v)
	}
	return list, true
}

func nodeNamesFormat(field *[]string) format {
	return listFormat(field, listAllowed("node names"), func(text string) ([]string, bool) {
		return listOf(text, func(item string) (string, bool) { return item, nameFormat(new(string)).parse(item) })
	})
}

func certificateNamesFormat(field *[]string) format {
	return listFormat(field, listAllowed("host names or IP addresses"), func(text string) ([]string, bool) {
		return listOf(text, func(item string) (string, bool) { return item, isAddress(item) || hostName.MatchString(item) })
	})
}

func seedHostsFormat(field *[]string) format {
	return listFormat(field, listAllowed("host or host:port"), func(text string) ([]string, bool) {
		return listOf(text, seedHost)
	})
}

// seedHost is a host:port; a host without a port ends with a colon.
func seedHost(item string) (string, bool) {
	if a, err := parseAddress(item); err == nil {
		return net.JoinHostPort(a.String(), ""), !a.IsUnspecified() && !a.IsMulticast()
	}
	host, port, err := net.SplitHostPort(item)
	if err != nil {
		return item + ":", hostName.MatchString(item)
	}
	n, err := strconv.ParseUint(port, 10, 16)
	usable := isAddress(host) || hostName.MatchString(host)
	return net.JoinHostPort(host, port), usable && err == nil && n > 0
}
