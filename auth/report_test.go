package auth

import "testing"

func TestAReportAlwaysMentionsAnOldState(t *testing.T) {
	for _, hows := range [][]string{{"stale", "round"}, {"lease", "stale"}, {"stale", "file"}} {
		r := new(Report)
		for _, how := range hows {
			r.readBy(how)
		}
		if r.Read() != "stale" {
			t.Errorf("%v: reported %q", hows, r.Read())
		}
	}
}
