package packaging_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// unit is a systemd unit: section, key, values.
type unit map[string]map[string][]string

func parseUnit(t *testing.T, text string) unit {
	t.Helper()
	u, section := unit{}, ""
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		line = strings.TrimSpace(line)
		switch {
		case line == "" || line[0] == '#':
		case line[0] == '[' && strings.HasSuffix(line, "]"):
			section = strings.Trim(line, "[]")
			u[section] = map[string][]string{}
		default:
			key, value, ok := strings.Cut(line, "=")
			if !ok || section == "" {
				t.Fatalf("no key=value of a section: %s", line)
			}
			u[section][key] = append(u[section][key], value)
		}
	}
	return u
}

// one returns the only value of a key in the section Service.
func (u unit) one(t *testing.T, key string) string {
	t.Helper()
	values := u["Service"][key]
	if len(values) != 1 {
		t.Fatalf("%s is there %d times", key, len(values))
	}
	return values[0]
}

func TestTheUnitStartsTheNodeWithThePackagesFiles(t *testing.T) {
	u := parseUnit(t, read(t, "systemd", "jeton.service"))
	for key, want := range map[string]string{
		"ExecStart":          binary + " start --config " + configDir + " $START_OPTIONS",
		"EnvironmentFile":    "-/etc/default/jeton",
		"User":               "jeton",
		"StateDirectory":     filepath.Base(dataDir),
		"StateDirectoryMode": "0700",
		"WorkingDirectory":   dataDir,
	} {
		if got := u.one(t, key); got != want {
			t.Errorf("%s=%s, want %s", key, got, want)
		}
	}
	if got := loadSettings(t, read(t, "jeton.yml"), nil).PathData; got != dataDir {
		t.Errorf("path.data is %s, but the unit lets the node write only to %s", got, dataDir)
	}
}

func TestSystemdAlwaysRestartsANodeThatFailed(t *testing.T) {
	u := parseUnit(t, read(t, "systemd", "jeton.service"))
	if got := u.one(t, "Restart"); got != "on-failure" {
		t.Errorf("Restart=%s", got)
	}
	if got := u["Unit"]["StartLimitIntervalSec"]; len(got) != 1 || got[0] != "0" {
		t.Errorf("StartLimitIntervalSec=%s: systemd gives up after some starts", got)
	}
	const shutdown = 25 * time.Second // see cmd/internal/cli/server
	if d, err := time.ParseDuration(u.one(t, "TimeoutStopSec")); err != nil || d <= shutdown {
		t.Errorf("TimeoutStopSec=%v, %v: a clean shutdown takes up to %v", d, err, shutdown)
	}
}

func TestTheServiceHasOnlyThePrivilegesItNeeds(t *testing.T) {
	u := parseUnit(t, read(t, "systemd", "jeton.service"))
	for key, want := range map[string]string{
		"NoNewPrivileges": "yes", "ProtectSystem": "strict", "ProtectHome": "yes", "PrivateTmp": "yes",
		"PrivateDevices": "yes", "MemoryDenyWriteExecute": "yes", "CapabilityBoundingSet": "", "UMask": "0077", "LimitCORE": "0",
	} {
		if got := u.one(t, key); got != want {
			t.Errorf("%s=%s, want %s", key, got, want)
		}
	}
}

func TestTheServiceCannotWriteToItsConfigDirectory(t *testing.T) {
	u := parseUnit(t, read(t, "systemd", "jeton.service"))
	if got := u.one(t, "ReadOnlyPaths"); got != configDir {
		t.Errorf("ReadOnlyPaths=%s", got)
	}
	if got := u["Service"]["ConfigurationDirectory"]; got != nil {
		t.Errorf("ConfigurationDirectory=%s makes the directory writable", got)
	}
	if got := u.one(t, "ReadWritePaths"); strings.Contains(got, "/etc") {
		t.Errorf("ReadWritePaths=%s", got)
	}
}

func TestTheServiceMayWriteToTheDocumentedBackupDirectory(t *testing.T) {
	writable := strings.Fields(parseUnit(t, read(t, "systemd", "jeton.service")).one(t, "ReadWritePaths"))
	_, after, found := strings.Cut(read(t, "..", "docs", "operate", "backup.md"), "\nbackup.path: ")
	path, _, _ := strings.Cut(after, "\n")
	// With the "-", the node also starts if the directory does not exist.
	if !found || !slices.Contains(writable, "-"+path) {
		t.Errorf("backup.path is %q, and the service may write to %s", path, writable)
	}
}

func TestThePackageMakesTheServicesUserAndItsDirectory(t *testing.T) {
	if got := read(t, "systemd", "jeton.sysusers"); !strings.HasPrefix(got, "u jeton ") || !strings.Contains(got, dataDir) {
		t.Error(got)
	}
	if want := "\nd " + configDir + " 0750 jeton jeton\n"; !strings.Contains(read(t, "systemd", "jeton.tmpfiles"), want) {
		t.Errorf("no line %q", want)
	}
}

func TestTheUnitOfAGuardIsConfinedLikeThatOfANode(t *testing.T) { expectConfined(t, "jeton-guard") }
func TestTheUnitOfAProxyIsConfinedLikeThatOfANode(t *testing.T) { expectConfined(t, "jeton-proxy") }

func expectConfined(t *testing.T, template string) {
	node, guard := parseUnit(t, read(t, "systemd", "jeton.service")), parseUnit(t, read(t, "systemd", template+"@.service"))
	for key, want := range node["Service"] {
		for _, prefix := range []string{"NoNew", "Capability", "Protect", "Private", "Restrict", "SystemCall", "Memory", "Lock", "Limit", "Restart"} {
			if got := guard["Service"][key]; strings.HasPrefix(key, prefix) && !slices.Equal(got, want) {
				t.Errorf("%s=%s, want %s", key, got, want)
			}
		}
	}
	if guard.one(t, "User") != template+"-%i" || guard.one(t, "DynamicUser") != "yes" {
		t.Error("each instance needs its own user, who can read neither the cluster's data nor other tokens")
	}
}

func TestAProxyKeepsItsTokenAsAGuardDoes(t *testing.T) {
	start := func(file string) string {
		script, _, _ := strings.Cut(parseUnit(t, read(t, "systemd", file)).one(t, "ExecStart"), binary)
		return script
	}
	if guard, proxy := start("jeton-guard@.service"), start("jeton-proxy@.service"); guard != proxy {
		t.Errorf("a proxy starts with %s, and a guard with %s", proxy, guard)
	}
}

func TestAGuardKeepsItsRenewedTokenUntilAnotherIsDelivered(t *testing.T) {
	command := strings.Split(parseUnit(t, read(t, "systemd", "jeton-guard@.service")).one(t, "ExecStart"), "'")
	delivered, dir, program := filepath.Join(t.TempDir(), "token"), t.TempDir(), filepath.Join(t.TempDir(), "jeton")
	// In place of a guard, the program shows its flag and the token.
	if err := os.WriteFile(program, []byte(`printf '%s ' "$1"; cat "`+dir+`/token"`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ file, value, want string }{
		{delivered, "none", "there is no token: run jeton enroll " + dir + "\n"},
		{delivered, "first", "--token-file first"}, {dir + "/token", "renewed", "--token-file renewed"}, {delivered, "rotated", "--token-file rotated"},
		{dir + "/url", "", "--identity rotated"}, {delivered, "ignored", "--identity rotated"},
	} {
		if err := os.WriteFile(step.file, []byte(step.value), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := exec.Command("sh", "-ec", strings.ReplaceAll(command[1], "$$", "$"), "sh", delivered, dir, "sh", program).CombinedOutput()
		if string(got) != step.want {
			t.Errorf("the guard starts with %q, %v, want %q", got, err, step.want)
		}
	}
}

func TestSystemdAcceptsTheUnitsWithoutWarnings(t *testing.T) {
	for file, name := range map[string]string{"jeton.service": "jeton.service", "jeton-guard@.service": `jeton-guard@shop-order\x2dapi.service`,
		"jeton-proxy@.service": "jeton-proxy@shop-web.service",
		"jeton-renew@.service": "jeton-renew@etc-web.token.service", "jeton-renew@.timer": "jeton-renew@etc-web.token.timer"} {
		t.Run(file, func(t *testing.T) { verifyUnit(t, file, name) })
	}
}

func verifyUnit(t *testing.T, file, name string) {
	verify, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("systemd-analyze is not installed")
	}
	// The program must exist: use this test's own binary.
	here, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	copied := filepath.Join(t.TempDir(), name)
	text := strings.ReplaceAll(read(t, "systemd", file), binary, here)
	if err := os.WriteFile(copied, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(verify, "verify", "--man=no", copied).CombinedOutput()
	if strings.Contains(string(out), "sysinit.target not found") {
		t.Skip("systemd's own units are not installed")
	}
	// Ignore warnings about other units, and the notice about a user name that jeton-users replaces.
	if strings.Contains(strings.ReplaceAll(string(out), `Accepting user/group name 'jeton-guard-shop-order\x2dapi'`, ""), "jeton") {
		t.Errorf("%v\n%s", err, out)
	}
}
