package ops

import (
	"context"
	"encoding/json"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/internal/capacity"
)

// Every member stores a staged backup on its disk, even in a dry run. If that fills the voters' disks, no revocation
// commits. So a restore asks the voters whether they have room. It asks again while it stages, because the estimate
// may be low and other programs write too.

const topicDisk = "restore_disk"

// askDisksEvery is how many bytes a restore stages between two requests. The reserve can absorb that many.
const askDisksEvery = 8 << 20

type diskRequest struct {
	Unstaged int64 `json:"unstaged"` // bytes of the backup
}

type diskResponse struct {
	Refusal *capacity.DiskError `json:"refusal,omitempty"`
}

func (s *Service) diskFor(r diskRequest) diskResponse {
	return diskResponse{s.disk.CheckRestore(r.Unstaged)}
}

// checkDisks refuses the backup before its next chunk is staged if the rest would take a voter's reserve. A read
// replica's disk refuses nothing, because the cluster commits without that replica. Neither does a voter that is
// down, or that runs a release without this topic.
func (st *staging) checkDisks(ctx context.Context, next chunk) error {
	if st.untilDiskCheck -= next.bytes; st.untilDiskCheck > 0 {
		return nil
	}
	st.untilDiskCheck = askDisksEvery
	if st.commit.Chunks > 0 { // most backups end before the second request, and need no buffer
		if err := st.upload.measure(st.service.tempDir); err != nil {
			return err
		}
	}
	body, _ := json.Marshal(diskRequest{max(next.bytes, st.upload.size-next.start)}) // a number
	for _, r := range peer.AskAll[diskResponse](ctx, st.service.peers.Ask, auth.AskTimeout, topicDisk, body) {
		if r.Voter && r.Value.Refusal != nil {
			return r.Value.Refusal
		}
	}
	return nil
}
