package protect

import (
	"testing"

	"jeton/fsm"
	"jeton/model/resource"
)

// No guard admits a person, so one that is cut off is no reason for a warning.
func TestARoleMappingRevokesNothingAtAGuard(t *testing.T) {
	kind := resource.RoleMappings.Name
	for _, c := range []fsm.Command{&fsm.PutRecord{Record: fsm.Record{Kind: kind}}, &fsm.DeleteRecord{Kind: kind}} {
		if !revokedBy(new(fsm.State), c, fsm.Replaced).nothing {
			t.Errorf("%s is reported as pending at guards", fsm.NameOf(c))
		}
	}
}
