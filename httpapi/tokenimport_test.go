package httpapi

import (
	"strings"
	"testing"

	"jeton/model/keyfile"
)

func TestAnImportDecodesNoMoreKeysThanItTakesToRefuseIt(t *testing.T) {
	for _, element := range []string{"{},", "null,"} {
		r, valid := parseImport([]byte(`{"dry_run":true,"keys":[` + strings.Repeat(element, 200_000) + `{}]}`))
		if !valid || !r.DryRun || len(r.Keys) != keyfile.MaxBatch+1 {
			t.Errorf("%s: %d keys, valid: %t", element, len(r.Keys), valid)
		}
	}
}

func TestAnImportWithAnUnknownLimitIsRefused(t *testing.T) {
	for _, body := range []string{`{"keys":[{"status":"revoked"}]}`, `{"keys":[],"roles":[]}`, `{}`} {
		if _, valid := parseImport([]byte(body)); valid {
			t.Errorf("%s is accepted", body)
		}
	}
}
