package finding

import (
	"fmt"
	"net/url"

	"jeton/model/remedy"
)

// Leftover is a deleted account that still has tokens.
type Leftover struct {
	Account string `json:"service_account"`
	Tokens  int    `json:"tokens"`
}

func (a *assessment) checkLeftovers() {
	for _, l := range a.Tokens.Leftovers.First {
		a.add(Finding{Code: "deletion_unfinished", Severity: Warning, Title: "the deletion of " + l.Account + " is unfinished", Page: "tokens?q=" + url.QueryEscape(l.Account+"/"),
			Cause:  fmt.Sprintf("the deleted account %s has %s, so it cannot be created again; no node accepts its tokens", l.Account, count(l.Tokens, "leftover token", "leftover tokens")),
			Remedy: "finish the deletion with", Command: a.spell(remedy.FinishDeletion(l.Account))})
	}
	a.countUnnamed(a.Tokens.Leftovers.Total, "deletion_unfinished", "more deletions are unfinished", "more deleted accounts that have leftover tokens")
}
