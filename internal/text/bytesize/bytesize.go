// Package bytesize reads and writes sizes as Elasticsearch does: `512kb`, `64mb`. A kb is 1,024 bytes.
package bytesize

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// units are in ascending order, each 1,024 times the one before.
var units = []string{"b", "kb", "mb", "gb", "tb"}

// Parse reads a whole number above 0 that is followed by a unit, in upper or lower case.
func Parse(text string) (bytes int64, ok bool) {
	text = strings.ToLower(text)
	digits := strings.TrimRight(text, "bkmgt")
	shift := 10 * slices.Index(units, text[len(digits):])
	n, err := strconv.ParseInt(digits, 10, 64)
	if shift < 0 || err != nil || n < 1 || n > math.MaxInt64>>shift {
		return 0, false
	}
	return n << shift, true
}

// Text writes a size exactly, so that Parse can read it.
func Text(bytes int64) string {
	unit := 0
	for ; unit < len(units)-1 && bytes != 0 && bytes%1024 == 0; unit++ {
		bytes /= 1024
	}
	return strconv.FormatInt(bytes, 10) + units[unit]
}

// Rounded writes a size for people, with at most one decimal.
func Rounded(bytes int64) string {
	n, unit := float64(bytes), 0
	for ; unit < len(units)-1 && n >= 1024; unit++ {
		n /= 1024
	}
	return strconv.FormatFloat(math.Round(n*10)/10, 'f', -1, 64) + units[unit]
}
