package dnscache

import (
	"encoding/json"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
)

// Stored returns the addresses that a cache's file has for a host.
func Stored(file, host string) []netip.Addr { return readDNSFile(file)[host] }

// readDNSFile treats a missing or damaged file as empty. The file needs neither a checksum nor a sync, because TLS
// refuses a wrong address, and the resolver's next response replaces it.
func readDNSFile(path string) (stored map[string][]netip.Addr) {
	if data, err := os.ReadFile(path); err != nil || json.Unmarshal(data, &stored) != nil || stored == nil {
		return map[string][]netip.Addr{}
	}
	return stored
}

// save replaces only the addresses of one host, because several processes may share the file.
func (c *Cache) save(host string) error {
	c.saving.Lock()
	defer c.saving.Unlock()
	stored := readDNSFile(c.file)
	if stored[host] = c.entry(host).known; len(stored[host]) == 0 {
		delete(stored, host)
	}
	next, err := os.CreateTemp(filepath.Dir(c.file), "."+filepath.Base(c.file)+".*.tmp")
	if err != nil {
		return err
	}
	defer os.Remove(next.Name())
	if err := errors.Join(json.NewEncoder(next).Encode(stored), next.Close()); err != nil {
		return err
	}
	return os.Rename(next.Name(), c.file)
}
