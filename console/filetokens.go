package console

import (
	"path"
	"slices"
	"strings"

	"jeton/model/account"
	"jeton/model/remedy"
	"jeton/ops/finding"
)

// maxFileTokenWarnings keeps a notice small enough for its cookie.
const maxFileTokenWarnings = 2

// ofBuiltInAccount reports whether a file token can have the name, which is NAMESPACE/SERVICE/NAME.
func ofBuiltInAccount(name string) bool {
	namespace, service, _ := strings.Cut(path.Dir(name), "/")
	_, builtIn := account.Lookup(namespace, service)
	return builtIn
}

// fileTokenWarning returns the sentences about file tokens that have one of the names, or "" if no node has such
// a token. The form has already made its change, so a failure is only a warning too.
func (c *console) fileTokenWarning(r *request, names []string) string {
	var accounts, warnings, unanswered []string
	for _, name := range names {
		if ofBuiltInAccount(name) && !slices.Contains(accounts, path.Dir(name)) {
			accounts = append(accounts, path.Dir(name))
		}
	}
	for _, principal := range accounts {
		found, err := c.Store.Tokens.Credentials(r.Context(), r.who, path.Dir(principal), path.Base(principal), true)
		if err != nil {
			return " Warning: the nodes' files were not checked, and may have a file token with the same name. Look at the account's page."
		}
		for _, t := range found.FileTokens {
			if name := principal + "/" + t.Name; slices.Contains(names, name) {
				warnings = append(warnings, " Warning: a file token is also named "+name+", and works at "+finding.SomeOf(t.Nodes)+
					". To delete it, run `"+remedy.DeleteFileToken(principal, t.Name).String()+"` there.")
			}
		}
		for _, node := range found.Nodes.Failures {
			unanswered = append(unanswered, node.Name)
		}
	}
	if rest := len(warnings) - maxFileTokenWarnings; rest > 0 {
		warnings = append(warnings[:maxFileTokenWarnings], " This also applies to "+count(rest, "more token")+". An account's page lists its file tokens.")
	}
	if unanswered != nil {
		warnings = append(warnings, " Warning: "+finding.SomeOf(unanswered)+" did not answer, and may have a file token with the same name.")
	}
	return strings.Join(warnings, "")
}
