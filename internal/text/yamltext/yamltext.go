// Package yamltext parses YAML that people write, and says what is wrong with it in their
// terms. It returns nodes and never expands aliases, so its cost is linear in the text.
package yamltext

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/strictjson"
)

// SyntaxError is a mistake in the text. It never quotes the text, which may hold secrets.
type SyntaxError struct {
	Line   int    // from 1
	Reason string // completes the sentence "line 3 …"
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("line %d %s", e.Line, e.Reason) }

// Parse returns the top node of the text's only document, or nil if it has no content. The
// text is a result of localfile.DecodeLeniently. The error is a *SyntaxError.
func Parse(text string) (*yaml.Node, error) {
	tops, err := parseText(text, false)
	if len(tops) == 0 {
		return nil, err
	}
	return tops[0], nil
}

// ParseAll is Parse for a text with any number of documents. It leaves out the empty ones.
func ParseAll(text string) ([]*yaml.Node, error) { return parseText(text, true) }

func parseText(text string, several bool) ([]*yaml.Node, error) {
	if !utf8.ValidString(text) {
		return parseNonUTF8(text, several)
	}
	if join := FindJoin(text); join != nil {
		return nil, join
	}
	if at := longTagPrefix.FindStringIndex(text); at != nil { // the library copies it into every tagged value
		return nil, &SyntaxError{strings.Count(text[:at[1]], "\n") + 1, "has a %TAG directive that is too long: remove it"}
	}
	if mistake := strictjson.FindMistake(text); mistake == nil {
		text = fromJSON(text)
	} else if slashComment.MatchString(text[mistake.Offset:]) { // YAML would read the comment as part of a value
		return nil, &SyntaxError{mistake.Line, hasSlashComment}
	}
	if strings.Contains(text, "\u00a0") { // text that is copied from a web page has no-break spaces
		text = indentAndKey.ReplaceAllStringFunc(text, strings.NewReplacer("\u00a0", " ").Replace)
	}
	tops, err := parse(text, several)
	if err != nil && strings.Contains(text, "\t") {
		// The library also refuses a tab before a comment and in a blank line. These are replaced
		// only now, because in a valid document such a line may be part of a block scalar.
		text = tabsBeforeNothing.ReplaceAllStringFunc(text, strings.NewReplacer("\t", " ").Replace)
		tops, err = parse(text, several)
	}
	if err != nil {
		return nil, explain(text, err)
	}
	return tops, nil
}

func parse(text string, several bool) (tops []*yaml.Node, err error) {
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return tops, nil
		case err != nil:
			return nil, err
		case IsNull(document.Content[0]): // such as after a last `---`
		case len(tops) > 0 && !several:
			return nil, &SyntaxError{document.Line, "begins a second YAML document: the file must hold one"}
		case commentLine(document.Content[0]) > 0:
			return nil, &SyntaxError{commentLine(document.Content[0]), hasSlashComment}
		default:
			tops = append(tops, document.Content[0])
		}
	}
}

const hasSlashComment = "has a comment with // or /*, which neither JSON nor YAML allows: remove it"

// commentLine returns the line of a comment that became a value in a document that is written like JSON, or 0.
func commentLine(n *yaml.Node) (line int) {
	if n.Style == 0 && slashComment.MatchString(n.Value) {
		return n.Line
	}
	for i := 0; n.Style == yaml.FlowStyle && i < len(n.Content) && line == 0; i++ {
		line = commentLine(n.Content[i])
	}
	return line
}

// IsNull reports whether a value is missing, or written as null.
func IsNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

var (
	tabsBeforeNothing = lazyregexp.New(`(?m)^ *\t[ \t]*(#|$)`)
	longTagPrefix     = lazyregexp.New(`(^|[\n\r\x{85}\x{2028}\x{2029}])%TAG[ \t]+\S+[ \t]+\S{64}`)
	tabIndent         = lazyregexp.New(`(?m)^ *\t`)
	indentAndKey      = lazyregexp.New(`(?m)^[ \x{A0}]*(-[ \x{A0}]+)?([\w.-]+:[ \x{A0}]+)?`)
	markdownFence     = lazyregexp.New("(?m)^```")
	slashComment      = lazyregexp.New(`^(//|/\*+([^\s/,\]}]*\s+[^\s,\]}#]|\w+\*/))`) // but not a path such as /*/orders
	slashLine         = lazyregexp.New(`(?m)^ *//`)
	flowPlaceholder   = lazyregexp.New(`(?m)^[^#\n]*[\[,] *\$\{`)
	flowVariable      = lazyregexp.New(`(?m)^[^#\n]*[\[,] *[\w^/][^\s,"'\]]*[{\[]`)
	leadingStar       = lazyregexp.New(`(?m)^[^#\n]*([\[,] *|[:-] +)\*([^\w-]|$)`)
	libraryError      = lazyregexp.New(`^(?:yaml: )?(?:line (\d+): )?(.*)`)
)

const unquotedStar = "has a value that begins with '*': put it in quotes"

// explain turns an error of the library into a SyntaxError.
func explain(text string, err error) *SyntaxError {
	if own, ok := errors.AsType[*SyntaxError](err); ok {
		return own
	}
	match := libraryError.FindStringSubmatch(err.Error())
	line, _ := strconv.Atoi(match[1]) // the library leaves out line 1
	reason := match[2]
	lineAt := func(offset int) int { return strings.Count(text[:offset], "\n") + 1 }
	switch anchor, isAlias := strings.CutPrefix(reason, "unknown anchor '"); {
	case strings.Contains(reason, "max depth"):
		return &SyntaxError{max(line, 1), "is nested too deeply"}
	case isAlias:
		name, _, _ := strings.Cut(anchor, "'")
		return &SyntaxError{lineAt(max(strings.Index(text, "*"+name), 0)), unquotedStar}
	}
	// The library's line is often that of the enclosing value, so look from there on.
	from := 0
	for range line - 1 {
		from += strings.IndexByte(text[from:], '\n') + 1
	}
	for _, cause := range []struct {
		pattern  *lazyregexp.Regexp
		symptoms []string
		reason   string
	}{
		{tabIndent, []string{"cannot start any token", "tab character"}, "is indented with a tab, which YAML does not allow: use spaces"},
		{markdownFence, []string{"cannot start any token"}, "is a Markdown code fence, which is not part of the YAML: remove it"},
		{leadingStar, []string{"expected alphabetic or numeric"}, unquotedStar},
		{flowPlaceholder, []string{"expected ','"}, `has a placeholder between [ and ]: put it in quotes, as in ["${NAME}"]`},
		{flowVariable, []string{"expected ','"}, "has { or [ inside a value of a list: write * for a part that varies, as in [/orders/*], or put the value in quotes"},
	} {
		for _, symptom := range cause.symptoms {
			if !strings.Contains(reason, symptom) {
				continue
			}
			if at := cause.pattern.FindStringIndex(text[from:]); at != nil {
				return &SyntaxError{lineAt(from + at[0]), cause.reason}
			}
		}
	}
	if at := slashLine.FindStringIndex(text); at != nil && lineAt(at[0]) <= line+1 {
		return &SyntaxError{lineAt(at[0]), "begins with //, but a comment in YAML begins with #"}
	}
	return &SyntaxError{max(line, 1), "is not YAML: " + reason}
}
