package httpapi

import (
	"context"
	"net/http"
	"strings"

	"jeton/model/token"
)

const (
	// loginPath has the pages of a sign-in, and two routes of the API for `jeton login`.
	loginPath      = "/_jeton/login"
	loginInfoPath  = loginPath + "/info"
	loginTokenPath = loginPath + "/token"
	logoutPath     = "/_jeton/logout"

	findSession = "nothing needs to be undone: a session that was not received expires by itself. Sign in again"
)

func (s *server) asksForLoginPage(hr *http.Request) bool {
	if s.login == nil || !strings.HasPrefix(hr.URL.Path, loginPath) {
		return false
	}
	path := strings.TrimRight(hr.URL.Path, "/")
	return strings.HasPrefix(path+"/", loginPath+"/") && path != loginInfoPath && path != loginTokenPath
}

func (s *server) loginInfo(context.Context, *request) (answer, error) {
	uuid, err := s.ops.LoginInfo()
	info := object{{"cluster_uuid", uuid}, {"available", true}} // only commands of 0.9.0 read available
	if previous := s.ops.PreviousUUIDs(); len(previous) > 0 {
		info = append(info, object{{"former_cluster_uuids", previous}}...)
	}
	return ok(info), err
}

func (s *server) redeemLoginCode(ctx context.Context, r *request) (answer, error) {
	var code, verifier string
	if err := r.decodeBody("login_request", map[string]any{"code": &code, "code_verifier": &verifier}); err != nil {
		return answer{}, err
	}
	session, err := s.store.OAuth.RedeemLoginCode(ctx, token.SecretFrom(code), token.SecretFrom(verifier))
	return ok(object{{"access_token", session.AccessToken}, {"username", session.Authentication.Username}, {"expires_in", int64(session.ExpiresIn.Seconds())}}), err
}

func (s *server) logout(ctx context.Context, r *request) (answer, error) {
	return ok(empty{}), s.store.OAuth.Logout(ctx, r.authorization)
}
