package localfile

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"unsafe"

	"golang.org/x/sys/windows"
)

// CreateTemp is os.CreateTemp for a file that other users cannot read. dir must not be empty.
func CreateTemp(dir, pattern string) (*os.File, error) {
	return createPrivate(filepath.Join(dir, strings.Replace(pattern, "*", fmt.Sprint(rand.Uint64()), 1)))
}

// OpenLog opens a file for appending. If the file is new, other users cannot read it.
func OpenLog(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if !errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	if f, err = createPrivate(path); err == nil {
		err = f.Close()
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
}

func createPrivate(path string) (f *os.File, err error) {
	err = create(path, "", func(name *uint16, attributes *windows.SecurityAttributes) error {
		handle, err := windows.CreateFile(name, windows.GENERIC_READ|windows.GENERIC_WRITE, windows.FILE_SHARE_READ|windows.FILE_SHARE_WRITE,
			attributes, windows.CREATE_NEW, windows.FILE_ATTRIBUTE_NORMAL|windows.FILE_FLAG_OPEN_REPARSE_POINT, 0)
		if err == nil {
			f = os.NewFile(uintptr(handle), path)
		}
		return err
	})
	return f, err
}

// create passes the ACL to the call that creates path, because a later ACL would not close what others have opened.
func create(path, inheritance string, call func(*uint16, *windows.SecurityAttributes) error) error {
	name, invalid := windows.UTF16PtrFromString(path)
	acl, err := privateACL(filepath.Dir(path), inheritance)
	if err = errors.Join(invalid, err); err == nil {
		err = call(name, &windows.SecurityAttributes{Length: uint32(unsafe.Sizeof(windows.SecurityAttributes{})), SecurityDescriptor: acl})
	}
	if err != nil {
		return &fs.PathError{Op: "create", Path: path, Err: err}
	}
	return nil
}

// passedOn has the SDDL flags of an entry that a directory's files and subdirectories inherit.
const passedOn = "OICI"

// MkdirAll creates a directory that other users cannot read. Unlike MkdirPrivate, it leaves an existing one alone.
func MkdirAll(dir string) error {
	dir = filepath.Clean(dir)
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		if err := MkdirAll(filepath.Dir(dir)); err != nil {
			return err
		}
		if err := create(dir, passedOn, windows.CreateDirectory); !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return os.MkdirAll(dir, 0o700) // it reports anything but a directory
}

// makePrivate also protects an existing directory, and with it the files that inherit from it. It keeps an ACL that
// is protected already, or that this process may not change, because an administrator has then chosen that ACL.
func makePrivate(dir string) error {
	_, missing := os.Stat(dir)
	if err := MkdirAll(dir); err != nil || missing != nil || strings.HasPrefix(sddlOf(dir), "D:P") {
		return err
	}
	acl, err := privateACL(dir, passedOn)
	if err == nil {
		err = setACL(dir, acl)
	}
	if err == nil || errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return &fs.PathError{Op: "set the ACL of", Path: dir, Err: err}
}

// serviceEntry matches an SDDL entry that a directory passes on to its files, and that admits one Windows service,
// LocalService or NetworkService. Its groups are the rights and the account.
var serviceEntry = regexp.MustCompile(`\(A;OI\w*;(\w+);;;(S-1-5-80(?:-\d+){5}|LS|NS)\)`)

// privateACL returns a protected ACL, which inherits nothing. It admits this process's user, the owner of ActAsOwner,
// the system and administrators. It also admits the services that dir admits, because a service reads the files that
// an administrator writes for it. inheritance has the SDDL flags of each entry.
func privateACL(dir, inheritance string) (*windows.SECURITY_DESCRIPTOR, error) {
	self, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return nil, err
	}
	accounts := []string{self.User.Sid.String(), "SY", "BA"}
	if owner := actingFor.Load(); owner != nil {
		accounts = append(accounts, *owner)
	}
	return windows.SecurityDescriptorFromString(privateSDDL(accounts, sddlOf(dir), inheritance))
}

func privateSDDL(accounts []string, dirSDDL, inheritance string) string {
	sddl := "D:P"
	for _, account := range accounts {
		sddl += fmt.Sprintf("(A;%s;FA;;;%s)", inheritance, account)
	}
	for _, entry := range serviceEntry.FindAllStringSubmatch(dirSDDL, -1) {
		sddl += fmt.Sprintf("(A;%s;%s;;;%s)", inheritance, entry[1], entry[2])
	}
	return sddl
}

// sddlOf returns a file's ACL as a string, or "" if it cannot be read.
func sddlOf(path string) string {
	acl, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil || acl == nil {
		return ""
	}
	return acl.String()
}

// setACL gives a file the descriptor's ACL, and lets the file inherit unless that ACL is protected.
func setACL(path string, from *windows.SECURITY_DESCRIPTOR) error {
	acl, _, err := from.DACL()
	if errors.Is(err, windows.ERROR_OBJECT_NOT_FOUND) { // the file system has no ACLs
		return nil
	}
	control, _, unread := from.Control()
	if err = errors.Join(err, unread); err != nil {
		return err
	}
	var protection windows.SECURITY_INFORMATION = windows.UNPROTECTED_DACL_SECURITY_INFORMATION
	if control&windows.SE_DACL_PROTECTED != 0 {
		protection = windows.PROTECTED_DACL_SECURITY_INFORMATION
	}
	return windows.SetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION|protection, nil, nil, acl, nil)
}
