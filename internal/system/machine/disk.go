package machine

// Disk is the capacity of a file system, and how much of it a process without privileges can still
// use. A total of 0 is unknown.
type Disk struct {
	Bytes, FreeBytes   uint64
	Inodes, FreeInodes uint64
}

// Disk measures the file system that holds a directory. It returns the zero Disk if that fails.
func (m Machine) Disk(dir string) Disk {
	if m.MeasureDisk == nil {
		return measureDisk(dir)
	}
	return m.MeasureDisk(dir)
}
