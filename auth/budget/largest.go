package budget

import (
	"fmt"

	"jeton/internal/text/bytesize"
)

// loginRemedy says how a team gets room for logins. Nothing removes their records early: enabling an account makes
// its tokens valid again, a used JWT must stay used, and Apply purges only what has expired.
const loginRemedy = "logins count until they expire, even if their account is disabled or deleted, so let clients reuse each access token"

// accountLogins are the bytes that one account adds to the logins of its budget.
type accountLogins struct {
	account string
	bytes   int64
}

// orLarger returns other if it has more bytes, or else a.
func (a accountLogins) orLarger(other accountLogins) accountLogins {
	if other.bytes > a.bytes {
		return other
	}
	return a
}

// asLargest names the account in a sentence about the logins of its budget.
func (a accountLogins) asLargest() string {
	return fmt.Sprintf("the largest account is [%s] with %s", a.account, bytesize.Rounded(a.bytes))
}
