package greedy_test

import (
	"net/http"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/node/nodetest"
)

// renewsAndCopies renews a token in a full namespace, and then keeps trying as a second holder.
func renewsAndCopies(p *player) {
	created := p.at(p.t, "PUT "+tokenPath, administrator).must(request{name: "renewed", body: `{"expiration":"12s","renewable":true}`})
	defer p.on("DELETE " + tokenPath).must(request{name: "renewed"})
	holder := []nodetest.Option{nodetest.Bearer(story.BearerOf(p.t, created))}
	renew := func() int {
		return p.try(request{body: encode(object{"hash": token.HashFast(token.NewSecret()).Text()}), options: holder}).Status
	}
	testkit.Eventually(p.t, "the token renews", func() bool { return renew() == http.StatusOK })
	for range repetitions {
		if renew() == http.StatusOK {
			p.t.Fatal("a value has renewed twice")
		}
	}
}
