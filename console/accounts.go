package console

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/remedy"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/store/records"
	"jeton/store/tokens"
	"jeton/store/trusts"
)

// accountEditor leaves the roles and the switch to changeAccount. An account's page offers the form
// edit-account only if accounts have a field that is not placed.
var accountEditor = &editor{
	Kind:     resource.Accounts,
	placed:   []string{"description", "enabled", "roles"},
	apart:    []string{"enabled", "roles"},
	form:     "edit-account",
	deleting: "Its tokens and trusts stop working at once, at every node, and are deleted with it.",
}

// accountRow is a service account in the list.
type accountRow struct {
	records.ServiceAccount
	tokens.TokenUse // its LastUsed includes the trusts
	Trusts          int
}

func (c *console) accounts(r *request) (view, error) {
	data := struct {
		Rows, BuiltIn []accountRow
		BuiltInUsed   bool // one of them has tokens
		Delegations   []account.Delegation
		Record        record
		pager
	}{Record: accountEditor.blank(), pager: pagerOf(r, "accounts")}
	found, err := c.Store.Records.SearchServiceAccounts(r.Context(), r.who, data.search())
	if err != nil {
		return view{}, err
	}
	rows, err := c.accountRows(r, slices.Concat(found.Items, found.BuiltIn))
	if err != nil {
		return view{}, err
	}
	data.BuiltIn = rows[len(found.Items):]
	data.BuiltInUsed = slices.ContainsFunc(data.BuiltIn, func(a accountRow) bool { return a.Tokens > 0 })
	data.Rows = pageOfSearch(&data.pager, rows[:len(found.Items)], found.Total, orders[accountRow]{
		"tokens": by(func(a accountRow) int { return a.Tokens }),
		"trusts": by(func(a accountRow) int { return a.Trusts }),
		"used":   by(func(a accountRow) int64 { return a.LastUsed }),
	})
	data.Delegations, err = c.delegations(r)
	return view{"accounts", "Service accounts", data}, cmp.Or(err, c.loadRoles(r))
}

// accountRows adds to the accounts what the caller may see of their credentials.
func (c *console) accountRows(r *request, accounts []records.ServiceAccount) ([]accountRow, error) {
	rows, principals := make([]accountRow, len(accounts)), make([]string, len(accounts))
	for i, a := range accounts {
		principals[i] = a.Principal
	}
	uses, err := c.Store.Tokens.TokenUsesOf(r.Context(), r.who, principals)
	if err != nil && as[*auth.PermissionError](err) == nil {
		return nil, err
	}
	trusts, err := c.Store.Trusts.Trusts(r.Context(), r.who, trusts.TrustFilter{})
	if err != nil && as[*auth.PermissionError](err) == nil {
		return nil, err
	}
	rowOf := map[string]*accountRow{}
	for i, a := range accounts {
		rows[i] = accountRow{ServiceAccount: a, TokenUse: uses[a.Principal]}
		rowOf[a.Principal] = &rows[i]
	}
	for _, t := range trusts {
		if row := rowOf[t.Account]; row != nil {
			row.Trusts, row.LastUsed = row.Trusts+1, max(row.LastUsed, t.LastUsed)
		}
	}
	return rows, nil
}

// delegations returns what is delegated to a caller that does not manage all accounts.
func (c *console) delegations(r *request) (list []account.Delegation, err error) {
	if r.who.May(account.ActionPutServiceAccount) || !r.may(account.ActionPutServiceAccount) {
		return nil, nil
	}
	privileges, err := c.Store.Users.UserPrivileges(r.Context(), r.who)
	for _, global := range privileges.Global {
		if d, ok := (account.Descriptor{Global: global}).Delegation(); ok {
			list = append(list, d)
		}
	}
	return list, err
}

// createAccount does not rely on IfAbsent, because a cluster may have accounts but no conditions yet.
func (c *console) createAccount(r *request) (done, error) {
	principal := r.text("account")
	namespace, service, _ := strings.Cut(principal, "/")
	roles, rolesErr := c.chosenRoles(r, nil)
	body := resource.Body{}
	resource.Set(body, "roles", roles)
	settings, err := accountEditor.entered(r, body)
	if err = cmp.Or(err, rolesErr); err != nil {
		return done{}, err
	}
	ctx, err := c.Store.Records.IfAsNow(r.Context(), resource.Accounts, principal)
	if err != nil {
		return done{}, err
	}
	there, err := c.Store.Records.ServiceAccounts(r.Context(), r.who, namespace, service, []string{records.BuiltIn, records.UserManaged})
	if err == nil && namespace != "" && service != "" && len(there) > 0 {
		err = inField("account", exists("service account", principal))
	}
	if err != nil {
		return done{}, err
	}
	created, _, err := c.Store.Records.Put(ctx, r.who, resource.Accounts, resource.Name{namespace, service}, settings)
	if err == nil && !created {
		err = replaced("service account", principal)
	}
	if errors.Is(err, codes.LeftoverTokens) {
		err = inField("account", invalid("a deleted service account ["+principal+"] has leftover tokens. To finish its deletion, run `"+remedy.FinishDeletion(principal).String()+"`. Then send this form again"))
	}
	return done{next: accountEditor.link(principal), notice: "Service account " + principal + " was created. Give it a token or a trust."}, err
}

// changeAccount changes the roles of an account, or enables or disables it.
func (c *console) changeAccount(r *request) (done, error) {
	ctx, err := c.Store.Records.IfAsNow(r.Context(), resource.Accounts, r.FormValue("account"))
	if err != nil {
		return done{}, err
	}
	a, err := c.accountOf(r)
	if err != nil {
		return done{}, err
	}
	namespace, service, _ := strings.Cut(a.Principal, "/")
	notice := "Service account " + a.Principal + " was changed."
	switch {
	case a.Type != records.UserManaged:
		return done{}, invalid("service account [" + a.Principal + "] is built in and cannot be changed")
	case !r.PostForm.Has("enabled"):
		var changed bool
		if a.Roles, changed, err = c.changedRoles(r, a.Roles); !changed {
			return done{next: accountEditor.link(a.Principal), notice: sameRoles}, err
		}
	case r.PostForm.Get("enabled") == "true":
		a.Enabled, notice = true, "The tokens of "+a.Principal+" are accepted again."
	case r.PostForm.Get("enabled") == "false":
		a.Enabled, notice = false, "Service account "+a.Principal+" is disabled. No node accepts its tokens."
	default:
		return done{}, errForm
	}
	if d, err := accountEditor.askToSave(c, r, nil, (*account.Settings)(&a.AccountSettings)); err != nil || d.template != "" {
		return d, err
	}
	created, err := c.Store.Records.PutServiceAccount(ctx, r.who, namespace, service, a.AccountSettings)
	if created {
		err = &refusal{http.StatusConflict, "somebody else deleted service account [" + a.Principal + "] at the same moment, and this form has created it again. Delete it if it is not needed"}
	}
	return done{next: accountEditor.link(a.Principal), notice: notice}, err
}

func (c *console) askDeleteAccount(r *request) (question, error) {
	a, err := c.accountOf(r)
	if err != nil {
		return question{}, err
	}
	q := accountEditor.question(a.Principal)
	q.Losses, err = c.cutOff(r, resource.Accounts, a.Principal, nil)
	q.Text = "Delete service account " + a.Principal + "?"
	return q, err
}

// deleteAccount deletes an account and then its tokens, like `jeton account delete --force`. In
// this order, all tokens become invalid at once and nobody can add one in between. Sending the
// form again deletes the tokens that an interrupted attempt has left.
func (c *console) deleteAccount(r *request) (done, error) {
	principal := r.PostForm.Get("account")
	namespace, service, _ := strings.Cut(principal, "/")
	again := "send this form again or run: " + remedy.FinishDeletion(principal).String()
	found, err := c.Store.Records.DeleteServiceAccount(r.Context(), r.who, namespace, service, true)
	if errors.Is(outcomeOf(err), auth.ErrOutcomeUnknown) {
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
			fmt.Sprintf("Service account %s is deleted, and no node accepts its tokens. Deleting their records stopped after %d or more.", principal, deleted), err,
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
	all, err := c.Store.Tokens.Credentials(r.Context(), r.who, namespace, service, false)
	if err != nil {
		return 0, err
	}
	names := make([]string, 0, all.Count)
	for t := range all.Tokens {
		names = append(names, t.Account+"/"+t.Name)
	}
	for batch := range slices.Chunk(names, tokens.MaxDeletedTokens) {
		_, err := c.Store.Tokens.DeleteServiceTokens(r.Context(), r.who, batch)
		if err != nil && deleted > 0 && r.Context().Err() != nil { // at the deadline, the error may blame a healthy leader
			err = &refusal{http.StatusServiceUnavailable, "the time for one request ran out"}
		}
		if err != nil {
			return deleted, err
		}
		deleted += len(batch)
	}
	return deleted, nil
}

// accountOf returns the account that a request names.
func (c *console) accountOf(r *request) (records.ServiceAccount, error) {
	return c.accountNamed(r, r.FormValue("account"))
}

func (c *console) accountNamed(r *request, principal string) (records.ServiceAccount, error) {
	if namespace, service, _ := strings.Cut(principal, "/"); namespace != "" && service != "" {
		found, err := c.Store.Records.ServiceAccounts(r.Context(), r.who, namespace, service, []string{records.BuiltIn, records.UserManaged})
		if err != nil || len(found) > 0 {
			return append(found, records.ServiceAccount{})[0], err
		}
	}
	return records.ServiceAccount{}, &auth.UnknownAccountError{Principal: principal}
}

// accountPage is the data of an account's page.
type accountPage struct {
	records.ServiceAccount
	Record    record // only of a user-managed account
	Tokens    tokenTable
	Trusts    trustTable
	Calls     service.AccountCalls
	Lifetimes []lifetime
	NewToken  bool // the form for a new token is open
	Files     []tokens.FileToken
	Silent    []auth.NodeFailure // nodes that did not list their tokens
}

func (p accountPage) matches() string { return p.Tokens.matches() }

func (c *console) account(r *request) (view, error) {
	a, err := c.accountOf(r)
	if err = cmp.Or(err, c.loadRoles(r)); err != nil {
		return view{}, err
	}
	data := accountPage{ServiceAccount: a, Lifetimes: lifetimes(c.Store.Tokens.MaxTokenLifetime()), NewToken: r.Method == http.MethodGet && r.Form.Has("new")}
	if data.Tokens, err = c.tokenTable(r, a.Principal); err != nil {
		return view{}, err
	}
	// The page's own parameters are for the tokens, so these links lead to the list of trusts.
	first := pager{Path: root + "trusts", Page: 1, query: url.Values{"account": {a.Principal}}}
	if data.Trusts, err = c.trustTable(r, first, trusts.TrustFilter{Account: a.Principal}); err != nil {
		return view{}, err
	}
	if data.Calls, err = c.Protect.AccountCalls(r.Context(), r.who, a.Principal); err != nil {
		return view{}, err
	}
	if a.Type == records.BuiltIn { // files have tokens only of these
		namespace, service, _ := strings.Cut(a.Principal, "/")
		found, err := c.Store.Tokens.Credentials(r.Context(), r.who, namespace, service, true)
		if err != nil {
			return view{}, err
		}
		data.Files, data.Silent = found.FileTokens, found.Nodes.Failures
	} else {
		data.Record, err = accountEditor.stored(c, r)
	}
	return view{"account", a.Principal, data}, err
}
