package fsm

import (
	"fmt"
	"testing"
)

var (
	ofExpired = CallKey{Account: "shop/job", Address: "192.0.2.7", Reason: "expired", TokenName: "nightly"}
	ofUnknown = CallKey{Address: "192.0.2.7", Reason: "unknown_credential", Fingerprint: "3fa2b1c49e07", Claimed: "shop/web/deploy"}

	goldenReasons = []CallCount{{ofExpired, 1767225600000, []int64{1}}, {ofUnknown, 1767225600001, []int64{2}}}
)

func init() {
	goldenProposals["record_calls-reasons"] = Proposal{ID: "9f1c0701", Seen: 700, Command: &RecordCalls{goldenBatch, []ServiceCalls{{orders, 1767225500000, goldenReasons}}}}
}

func TestReasonsSurviveSnapshots(t *testing.T) {
	s := newStory(t)
	s.mustDo(putService(orders, 1))
	s.mustDo(s.called(1, ofExpired, ofUnknown))
	s.restore(saved(t, s.Machine))
	want(t, "expired", s.counted(1)[ofExpired], 1)
	want(t, "unknown", s.counted(1)[ofUnknown], 1)
}

func TestAStrangerWithManyValuesHidesNoOtherCaller(t *testing.T) {
	s := newStory(t)
	s.mustDo(putService(orders, 1))
	for i := range 500 {
		s.mustDo(s.called(1, CallKey{Address: "scanner", Reason: "unknown_credential", Fingerprint: fmt.Sprint(i)}))
	}
	s.mustDo(s.called(1, ofUnknown))
	counts := s.counted(1)
	want(t, "rows", len(counts), MaxFingerprintsOfAddress+2)
	want(t, "its further calls", counts[CallKey{Address: "scanner", Reason: "unknown_credential"}], 500-MaxFingerprintsOfAddress)
	want(t, "the other caller", counts[ofUnknown], 1)

	for i := range 500 {
		s.mustDo(s.called(1, CallKey{Address: fmt.Sprint(i), Reason: "unknown_credential", Fingerprint: fmt.Sprint(i)}))
	}
	want(t, "rows after many addresses", len(s.counted(1)), maxUnknownDetails+1)
}
