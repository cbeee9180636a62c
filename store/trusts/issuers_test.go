package trusts_test

import (
	"fmt"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/model/trust"
	"jeton/store/trusts"
)

func TestATrustNeedsItsIssuerItsAccountAndTheClustersName(t *testing.T) {
	n := storetest.OneNode(t)
	put := func() error { return n.PutTrustAs(storetest.Elastic, "apps/worker/main", storetest.MainBranch) }
	testkit.WantError(t, put(), "issuer [ci] does not exist")
	n.StoreIssuer("ci", trust.Issuer{Preset: trust.GitHub})
	testkit.WantError(t, put(), "jeton settings set oauth.issuer=")
	n.Propose(&fsm.PutSettings{Issuer: new("https://jeton.example")})
	storetest.ExpectError(t, put(), &auth.UnknownAccountError{Principal: storetest.Worker})
	n.PutWorker(true)
	storetest.ExpectPermitted(t, put(), n.PutTrustAs(storetest.Elastic, storetest.Fleet+"/main", storetest.MainBranch))
	n.ExpectTrusts(storetest.Elastic, trusts.TrustFilter{}, "apps/worker/main elastic/fleet-server/main")
}

func TestPuttingWhatIsShownChangesNothing(t *testing.T) {
	n := storetest.OneNode(t).WithIssuer()
	settings := storetest.MainBranch
	settings.Roles = []string{}
	storetest.ExpectPermitted(t, n.PutTrustAs(storetest.Elastic, "apps/worker/main", settings))
	n.Audited.Recorded()
	before := n.State.Current()

	shown, err := n.Trusts(t.Context(), storetest.Elastic, trusts.TrustFilter{})
	storetest.ExpectPermitted(t, err, n.PutTrustAs(storetest.Elastic, "apps/worker/main", shown[0].Trust))
	created := n.StoreIssuer("ci", n.ShownIssuer("ci").Issuer)
	if now := n.State.Current(); created || now.TrustsVersion() != before.TrustsVersion() || now.IssuersVersion() != before.IssuersVersion() {
		t.Error("the trust or the issuer has changed")
	}
}

func TestAnIssuerCannotChangeSoThatItsTrustsAdmitStrangers(t *testing.T) {
	n := storetest.OneNode(t).WithIssuer()
	n.StoreIssuer("own", trust.Issuer{URL: "https://issuer.example"})
	byActor := trust.Trust{Issuer: "own", Claims: map[string]string{"actor": "ann"}}
	storetest.ExpectPermitted(t, n.PutTrustAs(storetest.Elastic, "apps/worker/ann", byActor))
	_, _, err := n.PutIssuer(t.Context(), storetest.Elastic, "own", trust.Issuer{Preset: trust.GitHub})
	testkit.WantError(t, err, "first change or delete the trust [apps/worker/ann]")

	// Nor between the check of a trust and its entry in the log.
	n.World.BeforeCommit = func([]byte) {
		n.World.BeforeCommit = nil
		n.Propose(&fsm.PutIssuer{Issuer: fsm.Issuer{Name: "own", ID: "new", URL: "https://gitlab.com"}})
	}
	testkit.WantError(t, n.PutTrustAs(storetest.Elastic, "apps/worker/again", byActor), "was changed or deleted a moment ago")

	// Nor between the check of the issuer and its entry.
	n.StoreIssuer("late", trust.Issuer{URL: "https://issuer.example"})
	n.World.BeforeCommit = func([]byte) {
		n.World.BeforeCommit = nil
		n.Propose(&fsm.PutTrust{Trust: fsm.Trust{Account: "apps/worker", Name: "late", ID: "1", Issuer: "late", Claims: byActor.Claims}})
	}
	_, _, err = n.PutIssuer(t.Context(), storetest.Elastic, "late", trust.Issuer{Preset: trust.GitHub})
	testkit.WantError(t, err, "changed a moment ago")
}

func TestLeavingOutTheURLDoesNotMoveTrustsToThePublicPlatform(t *testing.T) {
	n := storetest.OneNode(t).WithIssuer()
	n.StoreIssuer("own", trust.Issuer{Preset: trust.GitLab, URL: "https://git.example"})
	storetest.ExpectPermitted(t, n.PutTrustAs(storetest.Elastic, "apps/worker/ci", trust.Trust{Issuer: "own", Claims: map[string]string{"namespace_path": "platform", "pipeline_source": "push"}}))

	// At gitlab.com, the group platform belongs to a stranger.
	_, _, err := n.PutIssuer(t.Context(), storetest.Elastic, "own", trust.Issuer{Preset: trust.GitLab, Audience: "https://other.example"})
	testkit.WantError(t, err, "keep [url] at https://git.example")
	n.StoreIssuer("own", trust.Issuer{Preset: trust.GitLab, URL: "https://renamed.example"})
}

func TestWhatHasTrustsIsDeletedOnlyWithForce(t *testing.T) {
	for name, remove := range map[string]func(*storetest.Node, bool) (bool, error){
		"issuer": func(n *storetest.Node, force bool) (bool, error) {
			return n.DeleteIssuer(t.Context(), storetest.Elastic, "ci", force)
		},
		"account": func(n *storetest.Node, force bool) (bool, error) {
			return n.DeleteServiceAccount(t.Context(), storetest.Elastic, "apps", "worker", force)
		},
	} {
		n := storetest.OneNode(t).WithIssuer()
		storetest.ExpectPermitted(t, n.PutTrustAs(storetest.Elastic, "apps/worker/main", storetest.MainBranch))
		testkit.WantError(t, storetest.Second(remove(n, false)), "because it has trusts")
		n.ExpectTrusts(storetest.Elastic, trusts.TrustFilter{}, "apps/worker/main")
		if found, err := remove(n, true); !found || err != nil {
			t.Errorf("%s: found %t, %v", name, found, err)
		}
		n.ExpectTrusts(storetest.Elastic, trusts.TrustFilter{}, "")
	}
}

func TestADelegateManagesOnlyItsOwnTrusts(t *testing.T) {
	n, ann := storetest.Shop(t)
	n.WithIssuer()
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/web", "shop-read"), n.PutAs(storetest.Elastic, "shop/billing", "billing-read"))
	storetest.ExpectPermitted(t, n.PutTrustAs(ann, "shop/web/main", storetest.MainBranch), n.PutTrustAs(storetest.Elastic, "apps/worker/main", storetest.MainBranch))

	storetest.ExpectOutside(t, n.PutTrustAs(ann, "apps/worker/hers", storetest.MainBranch), "not delegated")
	storetest.ExpectOutside(t, n.PutTrustAs(ann, "shop/billing/hers", storetest.MainBranch), "billing-read")
	storetest.ExpectOutside(t, storetest.Second(n.DeleteTrust(t.Context(), ann, "apps", "worker", "main")), "not delegated")
	storetest.ExpectOutside(t, storetest.Second(n.Trusts(t.Context(), ann, trusts.TrustFilter{Account: storetest.Worker})), "not delegated")
	n.ExpectTrusts(ann, trusts.TrustFilter{}, "shop/web/main")
	if issuers, err := n.Issuers(t.Context(), ann, trusts.IssuerFilter{}); err != nil || len(issuers) != 1 || issuers[0].Trusts != 1 {
		t.Errorf("she sees %+v, %v", issuers, err)
	}
	if _, _, err := n.PutIssuer(t.Context(), ann, "hers", trust.Issuer{Preset: trust.GitHub}); !storetest.IsPermissionError(err) {
		t.Errorf("she creates an issuer: %v", err)
	}
}

func TestANarrowCredentialCannotCreateAWiderTrust(t *testing.T) {
	n := storetest.OneNode(t).WithIssuer()
	n.Role("admin", "manage_security")
	n.PutWorker(true, "admin", "read")
	narrow := n.WorkerWithRoles([]string{"admin"})
	storetest.ExpectOutside(t, n.PutTrustAs(narrow, "apps/worker/main", storetest.MainBranch), "limited to the roles [admin]")
	same := storetest.MainBranch
	same.Roles = []string{"admin"}
	storetest.ExpectPermitted(t, n.PutTrustAs(narrow, "apps/worker/main", same))
}

func TestChangesOfIssuersAndTrustsAreAudited(t *testing.T) {
	n := storetest.OneNode(t).WithIssuer()
	storetest.ExpectPermitted(t, n.PutTrustAs(storetest.Elastic, "apps/worker/main", storetest.MainBranch), storetest.Second(n.DeleteTrust(t.Context(), storetest.Elastic, "apps", "worker", "main")))
	storetest.ExpectPermitted(t, storetest.Second(n.DeleteIssuer(t.Context(), storetest.Elastic, "ci", false)))
	events := fmt.Sprint(n.Audited.Recorded())
	for _, want := range []string{"put_issuer put.issuer", "https://token.actions.githubusercontent.com", "put_trust put.trust", "repository_id=42", "delete_trust", "delete_issuer"} {
		if !strings.Contains(events, want) {
			t.Errorf("%q is not among %s", want, events)
		}
	}
}
