package account

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
)

// regex is a compiled /regex/. It supports the syntax that Lucene and Go share, and
// Lucene's @, & and ~. A name matches if it matches every operand of &.
type regex struct {
	operands []operand
	size     int // estimated, in instructions
}

type operand struct {
	*regexp.Regexp
	not bool // it began with ~
}

func (r *regex) match(name string) bool {
	return !slices.ContainsFunc(r.operands, func(o operand) bool { return o.MatchString(name) == o.not })
}

// maxRegex bounds regex.size, because a short text such as .{1000} compiles to a large
// program.
const maxRegex = 1000

// tokens matches the syntax that Go does not support or interprets differently, and the
// escapes and classes in which it has no meaning.
var tokens = regexp.MustCompile(strings.Join([]string{
	`\\(?:[dDsSwW]|[^[:alnum:]])`,           // an escaped character
	`\[\^?(?:\\.|[^\\[])(?:\\.|[^]\\[])*\]`, // a class
	`[(|&~][*+?{|&)]`,                       // to Lucene, an operator without an operand is a character
	`[*+?}][*+?{]`,                          // to Lucene, a+? is (a+)?
	`[[()|&~@#<"^$\\]`,
}, "|"))

// Placeholders in the translated text for operators that Go does not have.
const (
	and = "\x00"
	not = "\x01"
)

func compileRegex(pattern string) (*regex, error) {
	if strings.ContainsAny(pattern, and+not) {
		return nil, errors.New("the control characters U+0000 and U+0001 are not supported there")
	}
	depth, union, unsupported := 0, false, ""
	text := tokens.ReplaceAllStringFunc("("+pattern[1:len(pattern)-1]+")", func(token string) string {
		switch {
		case token == "(":
			depth++
		case token == ")":
			depth--
		case token == "|":
			union = union || depth == 1
		case token == "&" && depth == 1:
			return ")" + and + "("
		case token == "~":
			return not
		case token == "@": // any text
			return "(?:.*)"
		case len(token) == 1 || token[0] != '\\' && token[0] != '[':
			unsupported = cmp.Or(unsupported, token)
		}
		return token
	})
	if union && strings.Contains(text, and) {
		unsupported = cmp.Or(unsupported, "|")
	}
	r := &regex{}
	for part := range strings.SplitSeq(text, and) {
		part, negated := strings.CutPrefix(part[1:len(part)-1], not)
		tree, err := syntax.Parse(part, syntax.Perl)
		if strings.Contains(part, not) || negated && err == nil && tree.Op != syntax.OpCapture {
			unsupported = cmp.Or(unsupported, "~")
		}
		if unsupported != "" {
			return nil, fmt.Errorf("[%s] is not supported there; a character that stands for itself needs a backslash", strings.Trim(unsupported, "()"))
		}
		if err != nil {
			return nil, err
		}
		if r.size += sizeOf(tree); r.size > maxRegex {
			return nil, errors.New("it is too large: use fewer or smaller repetitions")
		}
		whole, err := regexp.Compile("^(?s:" + part + ")$")
		if err != nil {
			return nil, err // it may nest one level deeper than Go allows
		}
		r.operands = append(r.operands, operand{whole, negated})
	}
	return r, nil
}

// sizeOf estimates how many instructions a tree compiles to. The parser bounds
// its depth, and the product of nested repetitions.
func sizeOf(tree *syntax.Regexp) int {
	if tree.Op == syntax.OpLiteral {
		return len(tree.Rune)
	}
	size := 0
	for _, sub := range tree.Sub {
		size += sizeOf(sub)
	}
	if tree.Op == syntax.OpRepeat {
		size *= max(tree.Min, tree.Max)
	}
	return 1 + size
}
