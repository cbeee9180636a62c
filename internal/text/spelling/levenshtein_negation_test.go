package spelling

import "testing"

func TestANegationIsNoMisspelling(t *testing.T) {
	known := []string{"paths", "shop-admin", "enabled", "allow", "nodes", "no-login", "description"}
	for word, want := range map[string]string{
		"notPaths": "", "NOT_PATHS": "", "nopaths": "", "paths!": "", "!shop-admin": "", "-shop-admin": "", "shop-no-admin": "", "disabled": "", "disallow": "",
		"Paths": "paths", "shopadmin": "shop-admin", "nod": "nodes", "no-logn": "no-login", "discription": "description",
	} {
		if got := Nearest(word, known, 4); got != want {
			t.Errorf("%s: %q, want %q", word, got, want)
		}
	}
}
