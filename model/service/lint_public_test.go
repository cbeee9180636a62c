package service

import (
	"fmt"
	"testing"
)

func TestARuleBelowAnyOfThousandsOfPublicPathsIsAMistake(t *testing.T) {
	s := Service{Public: []string{"/files/*/preview", "/docs/v3999/a"}}
	for i := range 4000 {
		s.Public = append(s.Public, fmt.Sprintf("/docs/v%d/", i))
	}
	for path, isPublic := range map[string]bool{
		"/docs/v3999": true, "/docs/v3999/b": true, "/%64ocs/v7/*": true, "/files/7/preview/large": true,
		"/docs": false, "/docs/*": false, "/docs/v39990": false, "/files/7": false, "/": false,
	} {
		s.Allow = map[string]Rule{"web": {Accounts: []string{"shop/web"}, Paths: []string{path}}}
		if got := Mistakes(s); (len(got) == 1) != isPublic {
			t.Errorf("%s: %q", path, got)
		}
	}
}
