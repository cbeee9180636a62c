package status

import (
	"slices"
	"testing"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

func TestStatusNamesTheNodesWhoseProviderDiffers(t *testing.T) {
	provider := func(groups string) *jetonclient.ProviderStatus {
		return &jetonclient.ProviderStatus{Settings: map[string]string{"name": "corp", "claims.groups": groups}, RedirectURI: "https://jeton.example/back"}
	}
	got := providerStatus(new(cli.Client), []jetonclient.Member{
		{Name: "without", Answers: true},
		{Name: "first", Answers: true, Provider: provider("groups")},
		{Name: "same", Answers: true, Provider: provider("groups")},
		{Name: "other", Answers: true, Provider: provider("roles")},
		{Name: "unreachable"},
	})
	want := []string{
		"without has no identity provider, but first has one; give all nodes the same settings",
		"the provider's settings differ between first and other, in claims.groups; give all nodes the same ones",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
