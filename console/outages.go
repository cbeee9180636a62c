package console

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"jeton/auth"
	"jeton/model/resource"
	"jeton/store/tokens"
)

// pendingNotice returns what the page says after a revocation that may not hold yet at some services.
func pendingNotice(pending map[string]time.Time) (notice string) {
	for _, name := range slices.Sorted(maps.Keys(pending)) {
		until := pending[name].UTC().Format("2006-01-02 15:04:05 UTC")
		if name == "*" {
			name = "another service"
		}
		notice += " Warning: a node or a guard of " + name + " is unreachable, and may admit the caller until " + until + "."
	}
	return notice
}

// isGone reports whether a form was refused because its record is gone or has changed, as when it is sent again.
func isGone(err error) bool {
	if e, ok := errors.AsType[*refusal](err); ok {
		return e.status == http.StatusNotFound || e.status == http.StatusConflict
	}
	return errors.Is(err, auth.ErrPreconditionFailed) || as[*auth.UnknownAccountError](err) != nil || as[*tokens.TokenUnknownError](err) != nil
}

// confirmEarlier makes a form that has found nothing left to revoke wait and warn as if it had revoked it. It
// returns a notice if that fails.
func (c *console) confirmEarlier(r *request, form string) (notice string) {
	verb, _, _ := strings.Cut(form, "-")
	if !slices.Contains([]string{"change", "edit", "extend", "delete", "rotate"}, verb) {
		return ""
	}
	of := auth.Revocations{All: form == "delete-role"}
	for _, kind := range resource.Kinds {
		if strings.HasSuffix(form, "-"+kind.Command()) || form == "rotate-token" && kind == resource.Accounts {
			of.Accounts, of.Services, of.All = kind.Revokes(editorOf(kind).nameIn(r).String())
		}
	}
	if err := c.Auth.ConfirmRevocations(r.Context(), r.who, of); err != nil && as[*auth.PermissionError](err) == nil {
		return " Warning: the cluster has not confirmed that earlier revocations have taken effect everywhere. Send the form again."
	}
	return ""
}
