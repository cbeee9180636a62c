package console

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"jeton/auth"
)

func TestAChangeThatMayHaveHappenedIsNotShownAsFailed(t *testing.T) {
	for _, err := range []error{
		auth.ErrOutcomeUnknown,
		context.DeadlineExceeded,
		&interrupted{"Revoked 1 of 2 tokens.", context.DeadlineExceeded, "Revoke them again."},
	} {
		status, text := new(console).explain(t.Context(), outcomeOf(err))
		if status != http.StatusInternalServerError || !strings.Contains(text, "It is not known whether that has happened") {
			t.Errorf("%v is shown as %d %s", err, status, text)
		}
	}
}
