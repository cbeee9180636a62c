package ops

import (
	"strings"

	"jeton/fsm"
	"jeton/model/account"
)

// EnrolledTokens are the tokens of the enrolled machines that a restore locks out.
type EnrolledTokens struct {
	Deleted TokenNames // a person must create them again
	Reset   TokenNames // to a time before their machines enrolled; a person must rotate them
	// Foreign tokens were enrolled with a different cluster. Their machines may lack this cluster's CA and addresses.
	Foreign TokenNames
}

// lockedOut compares the states before and after a restore.
func lockedOut(before, after *fsm.State) (e EnrolledTokens) {
	restored := after.Restored()
	for t := range before.AllServiceTokens() {
		if t.Enrollment().At == 0 || t.Expires <= restored.At || !hasAccount(before, &t) {
			continue
		}
		if _, stays := after.ServiceToken(t.Account, t.Name); !stays {
			e.Deleted.add(&t)
		}
	}
	if !restored.Foreign && !restored.BringBack {
		return e // every other token has kept its value
	}
	for t := range after.AllServiceTokens() {
		switch {
		case !hasAccount(after, &t):
		case undoesEnrollment(before, after, &t):
			e.Reset.add(&t)
		case restored.Foreign && t.Enrollment().At != 0 && t.Expires > restored.At:
			e.Foreign.add(&t)
		}
	}
	return e
}

// undoesEnrollment reports whether a restored token lacks the enrollment that its machine has made, or can no
// longer get the enrollment that it awaits.
func undoesEnrollment(before, after *fsm.State, t *fsm.ServiceToken) bool {
	if t.Enrollment().Awaited {
		_, hasString := after.EnrollmentString(t.Account, t.Name)
		return !hasString
	}
	replaced, there := before.ServiceToken(t.Account, t.Name)
	return there && replaced.Enrollment().At != 0 && replaced.Enrollment() != t.Enrollment()
}

func hasAccount(state *fsm.State, t *fsm.ServiceToken) bool {
	namespace, service, _ := strings.Cut(t.Account, "/")
	builtIn, _ := account.Lookup(namespace, service)
	_, exists := state.ServiceAccount(t.Account)
	return exists || builtIn != nil
}
