package cli

import (
	"fmt"
	"net/http"
	"regexp"

	jetonclient "jeton/client"
)

// unknownToNode matches a node's refusal of a route, a method, a parameter or a field. Commands send
// only those of their own release.
var unknownToNode = regexp.MustCompile(`^no handler found|^Incorrect HTTP method|(unrecognized parameters?:|unknown field) \[[\w.]+\]`)

// UpgradeAdvice follows a node's refusal of something that this release knows.
const UpgradeAdvice = "if the node runs an earlier release than this command, upgrade it"

// tooOld returns the advice for a request that a node of an earlier release does not know, or "".
func (at Place) tooOld(e *jetonclient.Error) string {
	match := unknownToNode.FindStringSubmatch(e.Reason)
	switch {
	case match == nil || e.Status != http.StatusBadRequest && e.Status != http.StatusMethodNotAllowed:
		return ""
	case match[1] != "":
		return Visible(e.Reason) + "; " + UpgradeAdvice
	}
	return fmt.Sprintf("%s does not know this request: upgrade the nodes to the release of this command, or check the address if they run it already", at)
}
