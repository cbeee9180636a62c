package node

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// minReplicas is the size of the smallest cluster that survives losing a node. A StatefulSet
// with fewer replicas is being shut down, not made smaller: it keeps all its members.
const minReplicas = 3

// podVoter is a voting member of the cluster. Its pod has the same name.
type podVoter struct {
	Name     string
	Answers  bool
	Healthy  bool
	Deadline time.Time // as API.Deadline returns it
}

// podsHaveMajority reports whether most voters answer.
func podsHaveMajority(voters []podVoter) bool {
	answering := slices.DeleteFunc(slices.Clone(voters), func(v podVoter) bool { return !v.Answers })
	return len(answering) > len(voters)/2
}

// awaitedPods returns the voters that self must wait for before it stops, or none if a majority
// stays without it.
//
// Pods that are deleted together stop in the order of their deadlines. Each counts the earlier
// ones as gone, so no two rely on each other.
func awaitedPods(self string, voters []podVoter) (awaited []string) {
	i := slices.IndexFunc(voters, func(v podVoter) bool { return v.Name == self })
	if i < 0 {
		return nil
	}
	for _, v := range voters {
		if v.Name != self && (!v.Answers || !v.Healthy || v.stopsBefore(voters[i])) {
			awaited = append(awaited, v.Name)
		}
	}
	switch staying := len(voters) - 1 - len(awaited); {
	case staying > len(voters)/2:
		return nil
	case len(awaited) == 0:
		return []string{"a third voter"} // a lost node is being replaced
	}
	return awaited
}

// stopsBefore reports whether v's pod is being deleted, and has its turn before other's. Among
// equals the highest ordinal is first, as in an update.
func (v podVoter) stopsBefore(other podVoter) bool {
	return !v.Deadline.IsZero() && cmp.Or(v.Deadline.Compare(other.Deadline), strings.Compare(other.Name, v.Name)) < 0
}

// isSurplusPod reports whether the member is a pod that the StatefulSet gave up when it was scaled
// down to replicas. Members with other names, such as those outside Kubernetes, never are.
func isSurplusPod(member, statefulSet string, replicas int) bool {
	suffix, ours := strings.CutPrefix(member, statefulSet+"-")
	ordinal, err := strconv.Atoi(suffix)
	return ours && err == nil && replicas >= minReplicas && ordinal >= replicas
}
