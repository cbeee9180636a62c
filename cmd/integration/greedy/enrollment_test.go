package greedy_test

import (
	"net/http"

	"jeton/internal/testing/story"
	"jeton/model/token"
)

// enrollsAndCopies uses up the budget with enrolled tokens, and tries each string on a second machine too.
func enrollsAndCopies(p *player) {
	enroll := func(text string) int {
		return p.try(request{body: encode(object{"enrollment_string": text, "hash": token.HashFast(token.NewSecret()).Text()})}).Status
	}
	p.on("POST " + importPath).untilRefused(func() request { return request{body: p.mostKeys(nil)} })
	for range budget / 512 {
		created := p.on("PUT " + tokenPath).try(request{name: unique(), body: `{"enroll_within":"7d"}`})
		if created.Status != http.StatusOK {
			return
		}
		if text := story.BearerOf(p.t, created); enroll(text) != http.StatusOK || enroll(text) == http.StatusOK {
			p.t.Fatal("a string must enroll exactly one machine")
		}
	}
	p.t.Error("the budget never refuses an enrollment string")
}
