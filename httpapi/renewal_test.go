package httpapi

import (
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/store/tokens"
)

// $renewable is a token that was created half an hour ago, for an hour.
func TestTheStoryOfARenewal(t *testing.T) {
	now := time.UnixMilli(1767225600000)
	w := newWorld(func(c *auth.Config) { c.Now = func() time.Time { return now } })
	admin, err := w.Core.Service.Authenticate(t.Context(), asElastic, "")
	must(err)
	created, err := w.Store.Tokens.CreateServiceToken(t.Context(), admin, "elastic", "fleet-server", "renewable", tokens.TokenOptions{Expiration: time.Hour, Renewable: true})
	must(err)
	now = now.Add(30 * time.Minute)
	address := serve(t, w.with(Config{}))
	for _, c := range readGolden(t, "testdata/renewal.story") {
		t.Run(c.name, func(t *testing.T) {
			c.check(t, exchange(t, address, strings.Replace(c.request, "$renewable", created.Value, 1)))
		})
	}
}

// $string is the enrollment string of a new token.
func TestTheStoryOfAnEnrollment(t *testing.T) {
	w := newWorld(func(c *auth.Config) { c.Now = func() time.Time { return time.UnixMilli(1767225600000) } })
	admin, err := w.Core.Service.Authenticate(t.Context(), asElastic, "")
	must(err)
	created, err := w.Store.Tokens.CreateServiceToken(t.Context(), admin, "elastic", "fleet-server", "enrolled", tokens.TokenOptions{EnrollWithin: time.Hour})
	must(err)
	address := serve(t, w.with(Config{}))
	for _, c := range readGolden(t, "testdata/enrollment.story") {
		t.Run(c.name, func(t *testing.T) {
			c.check(t, exchange(t, address, strings.Replace(c.request, "$string", created.Value, 1)))
		})
	}
}

func TestTheStoryOfTheMembersAddresses(t *testing.T) {
	address := serve(t, Config{})
	for _, c := range readGolden(t, "testdata/addresses.story") {
		t.Run(c.name, func(t *testing.T) { c.check(t, exchange(t, address, c.request)) })
	}
}
