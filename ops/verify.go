package ops

import (
	"cmp"
	"context"
	"slices"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/model/account"
)

// Verification is the result of checking every member's files and comparing their states.
type Verification struct {
	// Verified is set if all members took part, have intact files and agree.
	Verified bool
	Nodes    []VerifiedNode // sorted by name
}

// VerifiedNode is one member's part in a Verification.
type VerifiedNode struct {
	peer.Node
	FileReport
	// StateCompared is set if the member took part in the comparison. Differences are then the kinds of records in
	// which its state differs from that of at least as many other members.
	StateCompared bool
	Differences   []string
	// Absence says why the member's files were not checked, or its state was not compared.
	Absence string
}

// FileReport is what a node has found in its files.
type FileReport struct {
	FilesChecked bool   `json:"checked"`
	Damage       string `json:"damage,omitempty"`  // that remains
	Cured        string `json:"cured,omitempty"`   // damage that the check has found and repaired
	Failure      string `json:"failure,omitempty"` // why the files were not checked
}

const (
	topicFiles = "verify-files"
	// filesTimeout bounds the wait for a member that hangs. It is the longest time that members grant a request.
	filesTimeout = 30 * time.Second
)

// VerifyNodes makes every member check its files and compare its state now.
func (s *Service) VerifyNodes(ctx context.Context, who auth.Identity) (Verification, error) {
	if err := s.core.Authorize(ctx, who, account.ActionVerifyNodes); err != nil {
		return Verification{}, err
	}
	// The comparison comes first, because a node needs a new entry before it can cure damage by a snapshot.
	verdicts, err := s.compare(ctx)
	if err != nil {
		return Verification{}, err
	}
	files := s.checkFiles(ctx)
	overview, _ := s.peers.Overview()
	v := Verification{Verified: len(verdicts) > 0}
	for _, verdict := range verdicts {
		n := VerifiedNode{Node: verdict.Node, FileReport: files[verdict.ID], StateCompared: verdict.Absence == "", Differences: verdict.Differences, Absence: verdict.Absence}
		if !n.FilesChecked {
			if health := overview.Members[n.ID]; health.Damaged() {
				n.Damage = cmp.Or(n.Damage, health.Problem.String())
			}
			n.Absence = cmp.Or(n.Absence, n.Failure, "it has not checked its files in time, or has stopped")
		}
		v.Verified = v.Verified && n.Absence == "" && n.Damage == "" && n.Differences == nil
		v.Nodes = append(v.Nodes, n)
	}
	slices.SortFunc(v.Nodes, func(a, b VerifiedNode) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return v, nil
}

// checkFiles returns the reports of the members that answer, by id.
func (s *Service) checkFiles(ctx context.Context) map[string]FileReport {
	reports := map[string]FileReport{}
	for _, r := range peer.AskAll[FileReport](ctx, s.peers.Ask, filesTimeout, topicFiles, nil).Successful() {
		reports[r.ID] = r.Value
	}
	return reports
}
