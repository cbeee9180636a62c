package rolemapping

import (
	"fmt"

	"jeton/internal/text/lazyregexp"
)

// quotedText matches the escapes and classes of an expression, in which no character is an operator.
var quotedText = lazyregexp.New(`(?s)\\Q.*?\\E|\\[pPx]\{\w+\}|\\[^.]|\[\^?\]?(?:\[:\w+:\]|\\.|[^]\\])*\]`)

// addressAt matches an @ between a name and a domain, where the author means the character.
var addressAt = lazyregexp.New(`([\pL\pN*+?)}])@([\pL\pN(.][^@]*\.[\pL(])`)

// luceneDifferences lists the syntax that both Go and Lucene accept, but read differently. Stored mappings may have
// this syntax, so Parse cannot refuse it as it refuses luceneOperator.
var luceneDifferences = []struct {
	syntax           *lazyregexp.Regexp
	inLucene, advice string
}{
	{lazyregexp.New(`(")`), "quotes a string", `remove the quotes, or write \" for the character`},
	{lazyregexp.New(`(@)`), "matches any text", `write \@ for the character, or .* only if you mean any text`},
	{lazyregexp.New(`(#)`), "matches nothing", `write \# for the character`},
	{lazyregexp.New(`([+}]\?)`), "makes a repetition optional", "write (x+)? for that, or remove the ?"},
	{lazyregexp.New(`[^(|):](\^)`), "is a character", `write \^`},
	{lazyregexp.New(`(\$)[^|)]`), "is a character", `write \$`},
}

// luceneWarnings names the expressions that would match different people in Elasticsearch.
func (r *Rule) luceneWarnings(excepted bool) (warnings []string) {
	effect := ""
	if excepted {
		effect = ", so the [except] may not keep out the people that you mean"
	}
	for _, p := range r.patterns {
		if !isExpression(p.text) {
			continue
		}
		operators := quotedText.ReplaceAllString(p.text[1:len(p.text)-1], "x")
		operators = addressAt.ReplaceAllString(operators, "${1}x${2}")
		for _, d := range luceneDifferences {
			if found := d.syntax.FindStringSubmatch(operators); found != nil {
				warnings = append(warnings, fmt.Sprintf("%s has [%s], which %s in Lucene but not in Jeton%s: %s", r.field.noun(p.value), found[1], d.inLucene, effect, d.advice))
			}
		}
	}
	return warnings
}
