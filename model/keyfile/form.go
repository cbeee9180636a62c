package keyfile

import (
	"errors"
	"time"

	"jeton/model/token"
	"jeton/model/workload"
)

// checkForm refuses a value that no node accepts as a key of the account. It warns about one for which
// that depends on the cluster's issuers, which a team may not be allowed to list.
func checkForm(account, value string) (warning string, err error) {
	if b, ok := token.ParseBearer(value); ok && b.Account() != account {
		return "", errors.New("the value is a service token of a different account: import it into the account that it names, or remove the row")
	}
	if o, ok := token.ParseOAuth(token.SecretFrom(value)); ok && o.MayExistAt(time.Now()) {
		return "", errors.New("the value is an access token or a refresh token, which is never a key: remove the row, and give its caller a token with `jeton token create`")
	}
	if workload.IsJWT(value) && workload.ClaimedIssuerURLs(value) != nil {
		warning = "the value is a JWT: it works as a key only if its issuer (claim [iss]) is never configured in Jeton; `jeton token inspect --value-file` shows whether it does"
	}
	return warning, nil
}
