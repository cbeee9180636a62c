package machine

import "golang.org/x/sys/windows"

func measureDisk(dir string) (d Disk) {
	name, err := windows.UTF16PtrFromString(dir + `\`) // a UNC path needs the backslash
	if err != nil || windows.GetDiskFreeSpaceEx(name, &d.FreeBytes, &d.Bytes, nil) != nil {
		return Disk{}
	}
	return d
}
