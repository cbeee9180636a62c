package packaging_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestTheTimerDoesNotPauseWhenSummerTimeEnds(t *testing.T) {
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("systemd-analyze is not installed")
	}
	schedule := parseUnit(t, read(t, "systemd", "jeton-renew@.timer"))["Timer"]["OnCalendar"][0]
	cmd := exec.Command(analyze, "calendar", "--base-time=2027-10-31 00:57 UTC", schedule)
	cmd.Env = append(os.Environ(), "TZ=Europe/Berlin") // its clocks go back at 01:00 UTC
	if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), "2027-10-31 01:00:00 UTC") {
		t.Errorf("%v\n%s", err, out)
	}
}
