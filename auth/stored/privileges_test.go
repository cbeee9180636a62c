package stored

import (
	"encoding/json"
	"testing"

	"jeton/fsm"
)

func TestTheMetadataOfAPrivilegeKeepsItsDigits(t *testing.T) {
	const long = "12345678901234567890123"
	shown := shownPrivilege(&fsm.ApplicationPrivilege{Metadata: []byte(`{"id":` + long + `}`)})
	if id := shown.Metadata["id"]; id != json.Number(long) {
		t.Errorf("got %v", id)
	}
}
