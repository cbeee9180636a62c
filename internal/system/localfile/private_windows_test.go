package localfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/windows"
)

// test/windows runs the tests of this file under Wine, and selects them by the start of their names.

func TestOnWindowsAnACLTakesOnlyTheServicesFromItsDirectory(t *testing.T) {
	const orders = "S-1-5-80-1-2-3-4-5"
	dir, err := windows.SecurityDescriptorFromString("D:AI" +
		"(A;OICI;FR;;;" + orders + ")(A;OICIID;FA;;;NS)" +
		"(A;OICIID;FR;;;BU)(A;OICI;FR;;;WD)(A;OICI;FR;;;S-1-5-21-1-2-3-1001)" + // users, everybody and a colleague
		"(A;OICI;FR;;;S-1-5-80-0)(A;CI;FR;;;LS)(D;OICI;FR;;;LS)") // all services, only directories, and a denial
	if err != nil {
		t.Fatal(err)
	}
	const want = "D:P(A;;FA;;;SY)(A;;FR;;;" + orders + ")(A;;FA;;;NS)"
	if got := privateSDDL([]string{"SY"}, dir.String(), ""); got != want {
		t.Errorf("the directory's %s gives %s, want %s", dir, got, want)
	}
}

func TestOnWindowsAnACLAdmitsTheOwnerThatAnAdministratorActsFor(t *testing.T) {
	const node = "S-1-5-21-1-2-3-1002"
	defer actingFor.Store(nil)
	if err := ActAsOwner("."); err != nil || (actingFor.Load() != nil) != windows.GetCurrentProcessToken().IsElevated() {
		t.Errorf("acting for %v: %v", actingFor.Load(), err)
	}
	actingFor.Store(new(node))
	if acl, err := privateACL(".", ""); err != nil || !strings.HasPrefix(acl.String(), "D:P") || !strings.Contains(acl.String(), node) {
		t.Errorf("%v, %v", acl, err)
	}
}

func TestOnWindowsALogIsPrivateAndAppendedTo(t *testing.T) {
	path := filepath.Join(os.TempDir(), t.Name()+".log") // Wine 8 cannot remove the directory of t.TempDir
	defer os.Remove(path)
	for _, line := range []string{"a", "b"} {
		f, err := OpenLog(path)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = f.WriteString(line) // the content is checked below
		_ = f.Close()
	}
	if data, err := os.ReadFile(path); string(data) != "ab" || strings.Contains(sddlOf(path), ";WD)") {
		t.Errorf("the log has %q and the ACL %s: %v", data, sddlOf(path), err)
	}
}
