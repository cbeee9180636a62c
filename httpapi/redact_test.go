package httpapi

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestThePartsOfASplitTokenAreRedacted(t *testing.T) {
	const first, second = "AQEBm3kZ0aB1cD2eF3gH4iJ5kL6mN7oP", "qR8sT9uV0wX1yZ2aB3cD4eF"
	for _, r := range []*request{
		{path: "/_security/service/" + first + "/" + second + "/credential"},
		{form: url.Values{"scope": {first + " " + second}}},
	} {
		if got := r.redact("no credential [" + first + "] of [" + second + "]"); got != "no credential [[redacted]] of [[redacted]]" {
			t.Errorf("got %s", got)
		}
	}
}

func TestTheErrorHeaderOmitsSecretAndLongDetails(t *testing.T) {
	for _, name := range []string{"AQEBm3kZ0aB1cD2eF3gH4iJ5kL6mN7oPqR8sT9uV0wX1yZ2aB3cD4eF5", strings.Repeat("a.", maxErrorDetails)} {
		f, _ := describe(&request{}, allKnown("persistent", []sentSetting{{name: name}}))
		header := http.Header{}
		if f.setHeaders(header); header.Get(errorHeader) != "code=unknown_setting" {
			t.Errorf("got %v", header)
		}
	}
}
