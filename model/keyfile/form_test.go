package keyfile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/model/token"
)

func TestAValueThatIsAnotherCredentialIsRefusedOrWarnedAbout(t *testing.T) {
	tokenOf := func(namespace string) string {
		return token.Bearer{Namespace: namespace, Service: "api", Name: "t", Secret: token.NewSecret()}.Encode()
	}
	for value, want := range map[string]string{
		tokenOf("ads"): "different account",
		token.NewPair(time.Now()).Access.Reveal():                  "never a key",
		"eyJhbGciOiJIUzI1NiJ9.eyJpc3MiOiJsZWdhY3kifQ.c2lnbmF0dXJl": "only if its issuer",
		tokenOf("shop"): "",
	} {
		file := Read("account,name,value\nshop/api,k,"+value+"\n", nil)
		var got string
		if file.Errors != nil {
			got = fmt.Sprint(file.Errors)
		} else {
			got = file.Rows[0].Warning
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
