package clustertest

import "jeton/fsm"

// Restorables returns what a backup of the state holds.
func Restorables(s *fsm.State) (records []fsm.Restorable) {
	for r := range s.Restorables {
		if r.ServiceToken != nil {
			r.ServiceToken = new(*r.ServiceToken)
		}
		records = append(records, r)
	}
	return records
}
