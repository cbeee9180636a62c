// Package lazyregexp compiles regular expressions at their first use. Every command initializes all packages of
// the program, and uses few of their expressions.
package lazyregexp

import (
	"os"
	"regexp"
	"strings"
	"sync"
)

// Regexp forwards the common methods of regexp.Regexp. Compiled gives access to the others.
type Regexp struct{ Compiled func() *regexp.Regexp }

var inTest = len(os.Args) > 0 && strings.HasSuffix(strings.TrimSuffix(os.Args[0], ".exe"), ".test")

// New is regexp.MustCompile for a package variable. Tests compile at once, so an invalid pattern fails them all.
func New(pattern string) *Regexp {
	r := &Regexp{sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })}
	if inTest {
		r.Compiled()
	}
	return r
}

func (r *Regexp) Match(b []byte) bool                    { return r.Compiled().Match(b) }
func (r *Regexp) MatchString(s string) bool              { return r.Compiled().MatchString(s) }
func (r *Regexp) FindString(s string) string             { return r.Compiled().FindString(s) }
func (r *Regexp) FindStringIndex(s string) []int         { return r.Compiled().FindStringIndex(s) }
func (r *Regexp) FindStringSubmatch(s string) []string   { return r.Compiled().FindStringSubmatch(s) }
func (r *Regexp) FindAllString(s string, n int) []string { return r.Compiled().FindAllString(s, n) }
func (r *Regexp) FindAllStringIndex(s string, n int) [][]int {
	return r.Compiled().FindAllStringIndex(s, n)
}
func (r *Regexp) FindAllStringSubmatch(s string, n int) [][]string {
	return r.Compiled().FindAllStringSubmatch(s, n)
}
func (r *Regexp) ReplaceAllString(s, with string) string {
	return r.Compiled().ReplaceAllString(s, with)
}
func (r *Regexp) ReplaceAllStringFunc(s string, with func(string) string) string {
	return r.Compiled().ReplaceAllStringFunc(s, with)
}
