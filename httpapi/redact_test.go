package httpapi

import (
	"net/url"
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
