package finding

import (
	"fmt"
	"net/url"

	"jeton/model/remedy"
)

// SharedName is the name of both a replicated token and a file token.
type SharedName struct {
	Account string   `json:"service_account"`
	Name    string   `json:"name"`
	Nodes   []string `json:"nodes"` // that have the file token
}

func (a *assessment) checkSharedNames() {
	for _, s := range a.SharedNames.First {
		name := s.Account + "/" + s.Name
		a.add(Finding{Code: "token_name_shared", Severity: Warning, Title: "two tokens are named " + name, Page: "account?account=" + url.QueryEscape(s.Account),
			Cause:     fmt.Sprintf("%s is both a replicated token and a file token on %s; revoking either token leaves the other working", name, SomeOf(s.Nodes)),
			Remedy:    "to keep only the replicated token, run on each of those nodes",
			Command:   remedy.DeleteFileToken(s.Account, s.Name).String(), // it edits a file, so it takes no flags that name the cluster
			Dismissal: "to keep only the file token, run: " + a.Command("jeton token revoke", "", s.Account+"/"+s.Name)})
	}
	a.countUnnamed(a.SharedNames.Total, "token_name_shared", "more token names are shared", "more file tokens that have the name of a replicated token")
}
