package tokens_test

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"time"

	"jeton/model/token"
)

var importedKeyEndings = map[string]ending{
	"deleted":          onImportedKey(http.MethodDelete, "/credential/token/t", ""),
	"rotated":          onImportedKey(http.MethodPost, "/credential/token/t/_rotate", `{"grace_period":"0"}`),
	"account disabled": onImportedKey(http.MethodPut, "", `{"roles":["superuser"],"enabled":false}`),
	"revoked by value, and imported again": func(s *stage) (held, func()) {
		key := rand.Text()
		return s.importedKey(key), func() {
			s.change(http.MethodPost, "/_jeton/token/_revoke", `{"value":"`+key+`"}`)
			s.importedKey(key)
		}
	},
	"revoked by value in its grace period": func(s *stage) (held, func()) {
		h := s.importedKey(rand.Text())
		s.change(http.MethodPost, s.account()+"/credential/token/t/_rotate", "")
		return h, func() { s.change(http.MethodPost, "/_jeton/token/_revoke", `{"value":"`+h.token+`"}`) }
	},
	"in the form of a JWT, and deleted": onKeyOfForm(func(*stage) string {
		return "eyJhbGciOiJIUzI1NiJ9.eyJpc3MiOiJsZWdhY3kifQ." + rand.Text()
	}),
	"in the form of a service token, and deleted": onKeyOfForm(func(s *stage) string {
		return token.Bearer{Namespace: "apps", Service: s.name, Name: "of-another-cluster", Secret: token.NewSecret()}.Encode()
	}),
	"grace period ended": func(s *stage) (held, func()) {
		return s.importedKey(rand.Text()), func() {
			s.change(http.MethodPost, s.account()+"/credential/token/t/_rotate", `{"grace_period":"100ms"}`)
			time.Sleep(100 * time.Millisecond) // the condition is the time itself
		}
	},
}

func (s *stage) importedKey(key string) held {
	s.change(http.MethodPut, s.account(), `{"roles":["superuser"]}`)
	s.change(http.MethodPost, "/_security/service/_import",
		fmt.Sprintf(`{"keys":[{"account":"apps/%s","name":"t","sha256":"%x"}]}`, s.name, sha256.Sum256([]byte(key))))
	return held{user: "apps/" + s.name, token: key, imported: true}
}

func onImportedKey(method, path, body string) ending {
	return func(s *stage) (held, func()) {
		return s.importedKey(rand.Text()), func() { s.change(method, s.account()+path, body) }
	}
}

func onKeyOfForm(key func(*stage) string) ending {
	return func(s *stage) (held, func()) {
		return s.importedKey(key(s)), func() { s.change(http.MethodDelete, s.account()+"/credential/token/t", "") }
	}
}

// importCopy imports the hash of another credential into the account with that path.
func (s *stage) importCopy(account, value string) {
	s.change(http.MethodPut, account, `{"roles":["superuser"]}`)
	s.change(http.MethodPost, "/_security/service/_import", fmt.Sprintf(`{"keys":[{"account":%q,"name":"copy","sha256":"%x"}]}`,
		strings.TrimPrefix(account, "/_security/service/"), sha256.Sum256([]byte(value))))
}

func onCopiedToken(method, path, body string) ending {
	return func(s *stage) (held, func()) {
		h, end := onServiceToken(method, path, body)(s)
		s.importCopy(s.account(), h.token)
		return h, end
	}
}
