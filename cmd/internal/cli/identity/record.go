package identity

import (
	"encoding/json"
	"path/filepath"

	"jeton/internal/system/localfile"
)

// record is the content of the recordFile.
type record struct {
	UUID string `json:"cluster_uuid"`
	// Members has the URLs that members have published. Only these are ever dropped from the urlFile.
	Members []string `json:"members,omitempty"`
	// FirstUUID is the UUID that the cluster had when the directory came to it. A recovery does not change it.
	FirstUUID string `json:"first_uuid,omitempty"`
}

// parseRecord returns the zero record for a file that is absent or damaged, which the next update replaces.
func parseRecord(text string) (r record) {
	if json.Unmarshal([]byte(localfile.Text(text)), &r) != nil {
		return record{}
	}
	return r
}

func readRecord(dir string) record {
	data, _ := localfile.Read(filepath.Join(dir, recordFile))
	return parseRecord(string(data))
}

func (r record) encode() string {
	data, _ := json.Marshal(r) // strings cannot fail
	return string(data) + "\n"
}
