// Package lazyregexp compiles regular expressions at their first use. Every command initializes all packages of
// the program, and uses few of their expressions.
package lazyregexp

import (
	"regexp"
	"sync"
)

// Regexp forwards the common methods of regexp.Regexp. Compiled gives access to the others.
type Regexp struct{ Compiled func() *regexp.Regexp }

var patterns []string

// New is regexp.MustCompile for a package variable. Call it only while packages are initialized.
func New(pattern string) *Regexp {
	patterns = append(patterns, pattern)
	return &Regexp{sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })}
}

// Patterns returns the patterns of all packages in the program, so that a test can find an invalid pattern.
func Patterns() []string { return patterns }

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
