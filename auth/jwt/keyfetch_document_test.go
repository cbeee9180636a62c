package jwt

import (
	"fmt"
	"testing"

	"jeton/model/trust"
)

func TestTextAfterADocumentIsIgnored(t *testing.T) {
	const footer = "\n<!-- served from the cache -->"
	n := newNetwork(t)
	n.serve(trust.DiscoveryPath, fmt.Sprintf(`{"issuer":%q,"jwks_uri":%q}`, issuerURL, issuerURL+"/cached")+footer)
	n.serve("/cached", keySet+footer)
	n.expect(t, n.issuer(), "")
}
