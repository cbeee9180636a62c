package cli

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	jetonclient "jeton/client"
	"jeton/internal/codes"
	"jeton/model/remedy"
)

// nextSteps has the advice that any command prints below an error with the code. The first match applies.
var nextSteps = []struct {
	code codes.Code
	step string
}{
	{codes.UndeletableUser, "to lock a built-in user out, use 'jeton user disable'"},
	{codes.ReservedUser, "for different roles, add a user with 'jeton user create'; to change the password, use 'jeton user password'"},
	{codes.ReservedRole, "make a role with a different name, as with 'jeton role create', and assign it in place of the built-in role"},
	{codes.ReservedMetadata, "such keys mark a built-in role, which cannot be changed; make your own role without them, as with 'jeton role create'"},
	{codes.TokenNamePattern, "this command takes one name, not a pattern; 'jeton token list' shows the names, and 'jeton account disable' locks out all tokens of an account"},
	{codes.SettingTooLow, "to restore the default, which turns an optional limit off, give no value, as in 'jeton settings set NAME='"},
	{codes.UnknownPrivilege, "the usual privileges are monitor, read_security, read_audit and manage_security; docs/reference/privileges.md describes them"},
	{codes.DuplicateURL, "or give this service a different URL; 'jeton service list' shows the URLs"},
	{codes.ReservedNamespace, "choose a different namespace, such as your team's name"},
	{codes.UnknownRoleField, "correct or remove that field; 'jeton role show superuser' prints an example with the usual fields"},
	{codes.TokensDisabled, "an administrator must set xpack.security.authc.token.enabled: true on every node; without TLS, it is false by default"},
	{codes.NotBackup, "give a file from 'jeton backup save'; a file from 'jeton export' is for 'jeton apply -f'"},
}

// nextStep returns a line to append to an error's message, or "".
func nextStep(err error) string {
	for _, next := range nextSteps {
		if HasCode(err, next.code) {
			return "\n" + next.step
		}
	}
	return ""
}

// HasCode reports whether a node or this command gave err the code.
func HasCode(err error, code codes.Code) bool {
	refused, responded := errors.AsType[*jetonclient.Error](err)
	return responded && codes.Code(refused.Code) == code || errors.Is(err, code)
}

// LeftoverAdvice follows an error with the code codes.LeftoverTokens.
func (c *Client) LeftoverAdvice(account string) string {
	finish := remedy.FinishDeletion(account)
	return "to finish the deletion of the earlier account, run: " + c.Command(finish.Command, finish.Flags, finish.Operands...)
}

// UpgradeAdvice follows a node's refusal of something that this release knows.
const UpgradeAdvice = "if the node runs an earlier release than this command, upgrade it"

// tooOld returns the advice for a request that a node of an earlier release does not know, or "".
// Commands send only the routes, parameters and fields of their own release.
func (at Place) tooOld(e *jetonclient.Error) string {
	switch {
	case e.Status != http.StatusBadRequest && e.Status != http.StatusMethodNotAllowed:
	case HasCode(e, codes.UnknownParameter), HasCode(e, codes.UnknownField):
		return Visible(e.Reason) + "; " + UpgradeAdvice
	case HasCode(e, codes.UnknownRoute):
		return fmt.Sprintf("%s does not know this request: upgrade the nodes to the release of this command, or check the address if they run it already", at)
	}
	return ""
}

// Denial rewords the reason of a 403, so that it says who lacks what. It returns other reasons unchanged.
func Denial(e *jetonclient.Error) string {
	who, because := e.Details["caller"], e.Details["because"]
	if !HasCode(e, codes.Forbidden) || because == "" && e.Details["privileges"] == "" {
		return e.Reason
	}
	roles, listsRoles := e.Details["roles"]
	roles = cmp.Or(roles, "none")
	if undefined := e.Details["undefined_roles"]; undefined != "" {
		roles += "; undefined roles: " + undefined
	}
	if listsRoles {
		who += " (roles: " + roles + ")"
	}
	if because != "" {
		if listsRoles && !strings.Contains(because, "administrator") {
			because += "; ask an administrator"
		}
		return who + " may not do this, because " + because
	}
	privileges := strings.ReplaceAll(strings.TrimSuffix(e.Details["privileges"], ",all"), ",", " or ")
	if privileges == "manage" { // a team's role has --manage, which is a different thing
		privileges += ", which managing a namespace does not give"
	}
	return who + " lacks the cluster privilege " + privileges + ": ask an administrator to run this command or to grant the privilege, or use other credentials"
}
