package settings

import (
	"strings"
	"testing"
)

func TestAnUnknownSettingGetsAdviceOnlyAboutOneThatItResembles(t *testing.T) {
	for name, want := range map[string]string{
		"xpack.security.enabled":               "remove it",
		"xpack.security.transport.ssl.enabled": "remove it",
		"node.roles":                           "remove it",
		"auth.mode":                            "remove it",
		"enabled":                              "remove it",
		"HTTP.prot":                            "did you mean [http.port]?",
		"audit.enabled":                        "did you mean [xpack.security.audit.enabled]?",
		"auth.leese":                           "did you mean [auth.lease]? [auth.lease] is a setting of the whole cluster",
	} {
		if got := unknownSetting(name, "-E").Error(); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q", name, got, want)
		}
	}
}
