package jwt

import (
	"cmp"
	"encoding/json"
	"time"

	"jeton/fsm"
	"jeton/model/trust"
)

// maxKeyAge is how long fetched keys stay in use while every fetch fails. It bounds how long
// somebody who can block the fetches can keep a withdrawn key valid.
const maxKeyAge = 24 * time.Hour

// KeysAreStale reports whether the issuer's keys are too old to verify a JWT.
func KeysAreStale(i *fsm.Issuer, now time.Time) bool {
	return !i.Pasted && i.Confirmed != 0 && now.UnixMilli()-i.Confirmed >= maxKeyAge.Milliseconds()
}

// KeysStatus describes the issuer's keys for an administrator.
func KeysStatus(i *fsm.Issuer, now time.Time) trust.KeysStatus {
	status := trust.KeysStatus{State: keyState(i, now), IDs: []string{}, Confirmed: i.Confirmed, Error: i.FetchError, Failed: i.FetchFailed}
	if !i.Pasted && i.Confirmed != 0 {
		status.Expires = i.Confirmed + maxKeyAge.Milliseconds()
	}
	for _, k := range i.Keys {
		var jwk struct{ Kid string }
		_ = json.Unmarshal(k.JWK, &jwk) // the thumbprint stands in
		status.IDs = append(status.IDs, cmp.Or(jwk.Kid, k.Thumbprint))
	}
	return status
}

func keyState(i *fsm.Issuer, now time.Time) trust.KeyState {
	switch {
	case i.Pasted:
		return trust.Pasted
	case i.Confirmed == 0 && i.FetchError == "":
		return trust.Pending
	case len(i.Keys) == 0:
		return trust.Missing
	case KeysAreStale(i, now):
		return trust.Stale
	case i.FetchError != "":
		return trust.Failing
	}
	return trust.Fresh
}
