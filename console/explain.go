package console

import (
	"strings"

	"jeton/auth"
	"jeton/model/token"
	"jeton/model/trust"
)

// explanation is the data of the page that compares a JWT with the trusts. It never has the JWT.
type explanation struct {
	Account string // "": all accounts
	Result  *trust.Explanation
}

func (c *console) explainForm(r *request) (view, error) {
	return view{"explain", "Explain a JWT", explanation{Account: pick(r.Form, "account").Get("account")}}, nil
}

func (c *console) explainJWT(r *request) (done, error) {
	d, err := c.explained(r, token.Pasted(r.text("jwt")), r.text("account"))
	if as[*auth.ArgumentError](err) != nil {
		err = inField("jwt", err)
	}
	return d, err
}

func (c *console) explained(r *request, jwt token.Secret, principal string) (done, error) {
	e, err := c.Store.Trusts.ExplainJWT(r.Context(), r.who, auth.Assertion{JWT: jwt, Account: principal})
	return done{view: view{"explain", "Explain a JWT", explanation{principal, &e}}}, err
}

// claimName returns a JSON pointer as a trust would name the claim.
func claimName(pointer string) string {
	if name := strings.TrimPrefix(pointer, "/"); !strings.ContainsAny(name, "/~") {
		return name
	}
	return pointer
}
