package tokens_test

import (
	"net/http"
	"net/url"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

var personEndings = map[string]ending{
	"disabled": onPerson(func(s *stage, h held) { s.change(http.MethodPut, personPath(h)+"/_disable", "") }),
	"deleted":  onPerson(func(s *stage, h held) { s.change(http.MethodDelete, personPath(h), "") }),
	"disabled, enabled, and signed in again": onPerson(func(s *stage, h held) {
		s.change(http.MethodPut, personPath(h)+"/_disable", "")
		s.change(http.MethodPut, personPath(h)+"/_enable", "")
		s.provider.Session(s.t, s.node(), s.claims(s.name))
	}),
	"disabled, and an older backup brought back": func(s *stage) (held, func()) {
		h, backup := s.person(), story.SavedBackup(s.t, s.node())
		return h, func() {
			s.change(http.MethodPut, personPath(h)+"/_disable", "")
			s.change(http.MethodPost, story.RestorePath+"?bring_back=true", backup, story.Confirmed)
		}
	},
	"logged out": onPerson(func(s *stage, h held) {
		s.change(http.MethodPost, "/_jeton/logout", "", h.authorization())
		s.signOut(h.session)
	}),
	"mapping deleted": onPerson(func(s *stage, _ held) { s.change(http.MethodDelete, "/_security/role_mapping/"+s.name, "") }),
	"mapping disabled": onPerson(func(s *stage, _ held) {
		s.change(http.MethodPut, "/_security/role_mapping/"+s.name, `{"enabled":false,"roles":["superuser"],"rules":{"field":{"groups":"`+s.name+`"}}}`)
	}),
	"mapping's rule changed": onPerson(func(s *stage, _ held) { s.mapGroup(s.name, "others", "superuser") }),

	// After these, the person is still signed in, but without the privilege.
	"mapping's roles changed": onPrivilege(func(s *stage) { s.mapGroup(s.name, s.name, "viewer") }),
	"role changed":            onPrivilege(func(s *stage) { s.change(http.MethodPut, "/_security/role/"+s.name, `{}`) }),
	"signed in with fewer groups": onPrivilege(func(s *stage) {
		s.provider.Session(s.t, s.node(), s.claims("staff"))
	}),
}

// personTokenEndings are those of the token for which a person has exchanged a session. Its expiry needs a short
// login.lifetime, so the stories of package people have that.
var personTokenEndings = map[string]ending{
	"logged out": onPersonToken(func(s *stage, session held, _ string) {
		s.change(http.MethodPost, "/_jeton/logout", "", session.authorization())
	}),
	"session revoked": onPersonToken(func(s *stage, session held, _ string) { s.revoke(session.token) }),
	"revoked":         onPersonToken(func(s *stage, _ held, token string) { s.revoke(token) }),
	"disabled":        onPersonToken(func(s *stage, session held, _ string) { s.change(http.MethodPut, personPath(session)+"/_disable", "") }),
	"deleted":         onPersonToken(func(s *stage, session held, _ string) { s.change(http.MethodDelete, personPath(session), "") }),
	"mapping deleted": onPersonToken(func(s *stage, _ held, _ string) { s.change(http.MethodDelete, "/_security/role_mapping/"+s.name, "") }),
	"role deleted":    onPersonToken(func(s *stage, _ held, _ string) { s.change(http.MethodDelete, "/_security/role/"+s.name, "") }),
	"rule removed": onPersonToken(func(s *stage, _ held, _ string) {
		s.change(http.MethodPut, "/_jeton/service/"+openService, admitsEveryAccount)
	}),
	"signed in with fewer groups": onPersonToken(func(s *stage, _ held, _ string) { s.provider.Session(s.t, s.node(), s.claims("staff")) }),
	"dropped by a restore": func(s *stage) (held, func()) {
		session := s.onCall()
		backup := story.SavedBackup(s.t, s.node())
		return s.personToken(session), func() { s.change(http.MethodPost, story.RestorePath, backup, story.Confirmed) }
	},
}

// onCall signs in a person whom the open service admits by one of their two roles.
func (s *stage) onCall() (session held) {
	s.change(http.MethodPut, "/_security/role/"+s.name, `{}`)
	s.mapGroup(s.name, s.name, s.name)
	s.mapGroup("staff", "staff", "viewer")
	s.change(http.MethodPut, "/_jeton/service/"+openService, `{"allow":{"all":{"accounts":["*/*"]},"oncall":{"people":["`+s.name+`"]}}}`)
	return s.signInPerson(s.name, "staff")
}

func (s *stage) personToken(session held) held {
	h := held{token: story.PairOf(s.t, story.Form(s.t, s.node(), "/oauth2/token", session.authorization(), "grant_type", "client_credentials", "service", openService)).Access}
	h.uses = append(requestsFor(openService, h.authorization()), s.atGuards(h.authorization())...)
	return h
}

func onPersonToken(end func(s *stage, session held, token string)) ending {
	return func(s *stage) (held, func()) {
		session := s.onCall()
		h := s.personToken(session)
		return h, func() { end(s, session, h.token) }
	}
}

func personPath(h held) string { return "/_jeton/person/" + url.PathEscape(h.user) }

func (s *stage) claims(groups ...string) testissuer.Claims {
	return testissuer.Claims{"sub": s.name, "preferred_username": s.name, "groups": groups}
}

func (s *stage) mapGroup(mapping, group, role string) {
	s.change(http.MethodPut, "/_security/role_mapping/"+mapping, `{"enabled":true,"roles":["`+role+`"],"rules":{"field":{"groups":"`+group+`"}}}`)
}

// signInPerson returns both sessions of a person: that of the command line, and that of the console.
func (s *stage) signInPerson(groups ...string) held {
	h := held{token: s.provider.Token(s.t, s.node(), s.claims(groups...)), derived: true}
	h.user, _ = s.change(http.MethodGet, story.WhoAmI, "", h.authorization()).JSON(s.t)["username"].(string)
	h.session = []*http.Cookie{{Name: "jeton_session", Value: s.provider.Session(s.t, s.node(), s.claims(groups...))}}
	return h
}

func (s *stage) person() held {
	s.mapGroup(s.name, s.name, "superuser")
	h := s.signInPerson(s.name)
	h.uses = append(s.usesOf(held{user: h.user, token: h.token, derived: true}), s.useOf(h.session))
	return h
}

func onPerson(end func(*stage, held)) ending {
	return func(s *stage) (held, func()) {
		h := s.person()
		return h, func() { end(s, h) }
	}
}

// onPrivilege tries the entrances at which the person needs a role that only one of their groups gives.
func onPrivilege(end func(*stage)) ending {
	return func(s *stage) (held, func()) {
		s.change(http.MethodPut, "/_security/role/"+s.name,
			`{"cluster":["read_security"],"applications":[{"application":"shop","privileges":["action:read"],"resources":["*"]}]}`)
		s.mapGroup(s.name, s.name, s.name)
		s.mapGroup("staff", "staff", "viewer")
		h := s.signInPerson(s.name, "staff")
		get := func(entrance, path string) attempt {
			return attempt{entrance, func(n *nodetest.Node) int { return n.Do(http.MethodGet, path, "", h.authorization()).Status }}
		}
		h.uses = []attempt{
			get("the API", "/_security/role"),
			get("a gateway", "/_jeton/auth?users=true&privilege=shop:action:read"),
			{"a page of the console", func(n *nodetest.Node) int {
				res, _ := s.browse(n, http.MethodGet, "roles", nil, h.session)
				return res.StatusCode
			}},
		}
		return h, func() { end(s) }
	}
}
