package signin

// Jeton's registration at each provider. The secret has characters that HTTP Basic
// authentication must encode for OAuth.
const (
	clientID     = "jeton"
	clientSecret = "s3cr3t+of/the:client=~"
)

// peoplesPassword is everybody's password at the provider.
const peoplesPassword = "known-only-to-the-provider"

// provider is a running OpenID Connect provider. It knows ann and bob, whose addresses
// are at example.com.
type provider struct {
	// name is the provider's name in the nodes' settings.
	name        string
	issuer      string
	certificate certificate
	// settings are those that the provider needs besides the issuer, the client and the CA.
	settings string
	// authenticate does what a person does on the provider's pages.
	authenticate func(b *browser, username string)
	stop         func()
}
