package settings

import (
	"runtime"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestSettingsAreTheSameHoweverTheyAreSaved(t *testing.T) {
	for way, save := range testkit.WaysToSave() {
		if s := mustLoad(t, save("node:\n\t# a tab before a comment\n  name: é # mine\n\t\nhttp.port: 1\n---\n"), nil, nil); s.NodeName != "é" || s.HTTPPort != 1 {
			t.Errorf("%s: %q, %d", way, s.NodeName, s.HTTPPort)
		}
	}
}

func TestAWindows1252CommentLosesNoSetting(t *testing.T) {
	if s := mustLoad(t, "# caf\xe9\r\nhttp.port: 1 # \x96 \x80\r\n", nil, nil); s.HTTPPort != 1 {
		t.Errorf("the port is %d", s.HTTPPort)
	}
}

func TestSettingsCopiedFromAWebPageWork(t *testing.T) {
	if s := mustLoad(t, "console:\n\u00a0\u00a0enabled:\u00a0False\n", nil, nil); *s.ConsoleEnabled {
		t.Error("the console is enabled")
	}
}

func TestAMistakeInTheFileIsNamedWithItsLine(t *testing.T) {
	for file, want := range map[string]string{
		"http.port: 1\nnode:\n\tname: a\n":                "jeton.yml line 3 is indented with a tab",
		"http.port: 1\nnode.name: \xe9\n":                 "jeton.yml line 2 is not UTF-8 text, but perhaps Windows-1252",
		"http.port: 1\ncluster.join_secret: *hunter2\n":   "jeton.yml line 2 has a value that begins with '*'",
		"http.port: 1\ndiscovery.seed_hosts: [a, ${B}]\n": "jeton.yml line 2 has a placeholder between [ and ]",
		"```yaml\nnode.name: a\n```\n":                    "jeton.yml line 1 is a Markdown code fence",
		"node.name:a\n":                                   "with a space after the colon",
	} {
		if _, _, err := load(t, file, nil, nil, fakeMachine()); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", file, err)
		}
	}
}

func TestAHostileFileIsRefusedInLittleMemory(t *testing.T) {
	const depth = 9000 // below the limit of the YAML library
	limit := uint64(64 << 20)
	if testkit.RealTime { // the race detector makes the program allocate more
		limit *= 2
	}
	aliases := "node.name: [&a [x, x]"
	for c := 'b'; c <= 'z'; c++ {
		aliases += ", &" + string(c) + " [" + strings.Repeat("*"+string(c-1)+", ", 9) + "]"
	}
	for name, file := range map[string]string{
		"deep mappings":     strings.Repeat("{"+strings.Repeat("k", 20)+": ", depth) + "1" + strings.Repeat("}", depth),
		"deep lists":        "node.name: " + strings.Repeat("[", 200_000),
		"aliases":           aliases + "]",
		"a long group":      "? " + strings.Repeat("k", 100_000) + "\n: {" + strings.Repeat("a: {}, ", 20_000) + "}",
		"deep placeholders": "node.name: " + strings.Repeat("${A:", 40_000) + strings.Repeat("}", 40_000),
		"wide placeholders": "node.name: " + strings.Repeat("${cluster.name}", 5000) + "\ncluster.name: " + strings.Repeat("n", 100_000),
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, _, err := load(t, file, nil, nil, fakeMachine())
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; err == nil || len(err.Error()) > 500 || allocated > limit {
			t.Errorf("%s: %d MiB, %.500v", name, allocated>>20, err)
		}
	}
}

func TestAFlagWithoutItsEqualsSignDoesNotRepeatTheValue(t *testing.T) {
	for _, flag := range []string{"cluster.join_secret: hunter2", "cluster.join_secret hunter2==", "cluster.join_secret:hunter2=", "hunter2"} {
		if _, _, err := load(t, "", []string{flag}, nil, fakeMachine()); err == nil || !strings.Contains(err.Error(), "name=value") || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", flag, err)
		}
	}
	for _, file := range []string{"cluster.join_secret=hunter2: x\n", "http.port: 1\ncluster.join_secret:hunter2\n", "cluster:\n  join_secret:hunter2\n", "cluster.join_secret: [hunter2\n", "cluster.join_secret: {hunter2}\n", "cluster.join_secret: !hunter2 x\n"} {
		if _, _, err := load(t, file, nil, nil, fakeMachine()); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", file, err)
		}
	}
}
