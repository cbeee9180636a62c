package token_test

import (
	"errors"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"jeton/model/token"
)

// bcrypt rejects a malformed hash at once, and the fast response would reveal that a user is unknown.
func TestADecoyCostsAWholeVerification(t *testing.T) {
	for name, want := range map[string]int{"bcrypt4": 4, "bcrypt": 10} {
		algorithm, err := token.ParseAlgorithm(name)
		if err != nil {
			t.Fatal(err)
		}
		decoy, err := algorithm.Decoy()
		if err != nil {
			t.Fatal(err)
		}
		if cost, err := bcrypt.Cost([]byte(decoy.Text())); cost != want {
			t.Errorf("%s: the cost is %d, want %d: %v", name, cost, want, err)
		}
		if err := bcrypt.CompareHashAndPassword([]byte(decoy.Text()), []byte("guess")); !errors.Is(err, bcrypt.ErrMismatchedHashAndPassword) {
			t.Errorf("%s: got %v, want a mismatch", name, err)
		}
	}
}
