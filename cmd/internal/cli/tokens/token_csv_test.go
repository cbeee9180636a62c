package tokens

import "testing"

// A program that reads the columns by name would lose one of two, or refuse the file.
func TestEachColumnOfTheCSVHasItsOwnName(t *testing.T) {
	seen := map[string]bool{}
	for _, cell := range (TokenInfo{}).Cells() {
		if seen[cell[0]] {
			t.Errorf("two columns are named %s", cell[0])
		}
		seen[cell[0]] = true
	}
}
