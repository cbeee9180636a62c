package console

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"jeton/internal/shell"
	"jeton/security"
)

// accountRow is a service account in the list.
type accountRow struct {
	security.ServiceAccount
	security.TokenUse
}

func (c *console) accounts(r *request) (view, error) {
	data := struct {
		Rows []accountRow
		Uses bool // the caller may see the tokens
		pager
	}{pager: pagerOf(r, "accounts")}
	found, err := c.Security.SearchServiceAccounts(r.Context(), r.who, data.search())
	if err != nil {
		return view{}, err
	}
	principals := make([]string, len(found.Items))
	for i, a := range found.Items {
		principals[i] = a.Principal
	}
	uses, err := c.Security.TokenUsesOf(r.Context(), r.who, principals)
	if err != nil && as[*security.PermissionError](err) == nil {
		return view{}, err
	}
	data.Total, data.Uses = found.Total, err == nil
	for _, a := range found.Items {
		data.Rows = append(data.Rows, accountRow{a, uses[a.Principal]})
	}
	return view{"accounts", "Service accounts", data}, nil
}

// accountLink is the page of an account.
func accountLink(principal string) string {
	return root + "account?" + url.Values{"account": {principal}}.Encode()
}

func (c *console) createAccount(r *request) (done, error) {
	principal := strings.TrimSpace(r.PostForm.Get("account"))
	namespace, service, _ := strings.Cut(principal, "/")
	roles, err := c.enteredRoles(r, nil)
	if err = cmp.Or(r.refuseTokens("account", "description"), err); err != nil {
		return done{}, err
	}
	a := security.AccountSettings{Roles: roles, Enabled: true}
	if text := r.PostForm.Get("description"); text != "" {
		a.Description = &text
	}
	there, err := c.Security.ServiceAccounts(r.Context(), r.who, namespace, service, []string{security.BuiltIn, security.UserManaged})
	if err == nil && namespace != "" && service != "" && len(there) > 0 {
		err = &security.ArgumentError{Reason: "service account [" + principal + "] already exists"}
	}
	if err != nil {
		return done{}, err
	}
	created, err := c.Security.PutServiceAccount(r.Context(), r.who, namespace, service, a)
	if err == nil && !created {
		err = replaced("service account", principal)
	}
	return done{next: accountLink(principal), notice: "Service account " + principal + " was created. Create a token for it below."}, err
}

// changeAccount changes the roles of an account, or enables or disables it.
func (c *console) changeAccount(r *request) (done, error) {
	a, err := c.accountOf(r)
	if err != nil {
		return done{}, err
	}
	namespace, service, _ := strings.Cut(a.Principal, "/")
	notice := "Service account " + a.Principal + " was changed."
	switch {
	case a.Type != security.UserManaged:
		return done{}, invalid("service account [" + a.Principal + "] is built in and cannot be changed")
	case r.PostForm.Has("roles"):
		var changed bool
		if a.Roles, changed, err = c.changedRoles(r, a.Roles); !changed {
			return done{next: accountLink(a.Principal), notice: sameRoles}, err
		}
	case r.PostForm.Get("enabled") == "true":
		a.Enabled, notice = true, "The tokens of "+a.Principal+" are accepted again."
	case r.PostForm.Get("enabled") == "false":
		a.Enabled, notice = false, "Service account "+a.Principal+" is disabled. No node accepts its tokens."
	default:
		return done{}, errForm
	}
	created, err := c.Security.PutServiceAccount(r.Context(), r.who, namespace, service, a.AccountSettings)
	if created {
		err = &refusal{http.StatusConflict, "somebody else deleted service account [" + a.Principal + "] at the same moment, and this form has created it again. Delete it if it is not needed"}
	}
	return done{next: accountLink(a.Principal), notice: notice}, err
}

func (c *console) askDeleteAccount(r *request) (question, error) {
	a, err := c.accountOf(r)
	return question{
		Text:   "Delete service account " + a.Principal + "?",
		Detail: "Its tokens stop working at once, at every node, and are deleted with it. This cannot be undone.",
		Button: "Delete account", Cancel: accountLink(a.Principal), Form: url.Values{"account": {a.Principal}},
	}, err
}

// deleteAccount deletes an account and then its tokens, like `jeton account delete --force`. In
// this order, all tokens become invalid at once and nobody can add one in between. Sending the
// form again deletes the tokens that an interrupted attempt has left.
func (c *console) deleteAccount(r *request) (done, error) {
	principal := r.PostForm.Get("account")
	namespace, service, _ := strings.Cut(principal, "/")
	again := "send this form again or run: " + shell.CommandWithFlags("jeton account delete", "--force", principal)
	found, err := c.Security.DeleteServiceAccount(r.Context(), r.who, namespace, service, true)
	if errors.Is(outcomeOf(err), security.ErrOutcomeUnknown) {
		return done{}, &interrupted{"Service account " + principal + " may have been deleted.", err, "Its tokens were not deleted. To finish, " + again}
	}
	if err != nil {
		return done{}, err
	}
	deleted, err := c.deleteTokensOf(r, namespace, service)
	notice := "Service account " + principal + " was deleted."
	switch {
	case err != nil && (found || deleted > 0):
		return done{}, &interrupted{
			fmt.Sprintf("Service account %s is deleted, and no node accepts its tokens. Deleting their records stopped after %d.", principal, deleted), err,
			"The name cannot be used again while any are left. To delete them, " + again,
		}
	case err != nil:
		return done{}, err
	case !found && deleted == 0:
		return done{}, absent("service account", principal)
	case !found:
		notice = "Service account " + principal + " did not exist. Deleted " + count(deleted, "token") + " that it had left."
	case deleted > 0:
		notice = "Service account " + principal + " was deleted, with its " + count(deleted, "token") + "."
	}
	return done{next: root + "accounts", notice: notice}, nil
}

func (c *console) deleteTokensOf(r *request, namespace, service string) (deleted int, err error) {
	all, err := c.Security.Credentials(r.Context(), r.who, namespace, service, false)
	if err != nil {
		return 0, err
	}
	for t := range all.Tokens {
		found, err := c.Security.DeleteServiceToken(r.Context(), r.who, namespace, service, t.Name)
		if err != nil {
			return deleted, err
		}
		if found {
			deleted++
		}
	}
	return deleted, nil
}

// accountOf returns the account that a request names.
func (c *console) accountOf(r *request) (security.ServiceAccount, error) {
	principal := r.FormValue("account")
	if namespace, service, _ := strings.Cut(principal, "/"); namespace != "" && service != "" {
		found, err := c.Security.ServiceAccounts(r.Context(), r.who, namespace, service, []string{security.BuiltIn, security.UserManaged})
		if err != nil || len(found) > 0 {
			return append(found, security.ServiceAccount{})[0], err
		}
	}
	return security.ServiceAccount{}, &security.UnknownAccountError{Principal: principal}
}

func (c *console) account(r *request) (view, error) {
	a, err := c.accountOf(r)
	if err != nil {
		return view{}, err
	}
	data := struct {
		security.ServiceAccount
		Files  []security.FileToken
		Silent []security.NodeFailure // nodes that did not list their tokens
		Tokens tokenTable
	}{ServiceAccount: a}
	if data.Tokens, err = c.tokenTable(r, a.Principal); err != nil {
		return view{}, err
	}
	if a.Type == security.BuiltIn { // files have tokens only of these
		namespace, service, _ := strings.Cut(a.Principal, "/")
		found, err := c.Security.Credentials(r.Context(), r.who, namespace, service, true)
		if err != nil {
			return view{}, err
		}
		data.Files, data.Silent = found.FileTokens, found.Nodes.Failures
	}
	return view{"account", a.Principal, data}, nil
}
