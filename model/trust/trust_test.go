package trust

import (
	"strings"
	"testing"
)

func claimsOf(text string) map[string]string {
	claims := map[string]string{}
	for claim := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(claim, "=")
		claims[name] = value
	}
	return claims
}

// spellings are the ways to create the issuer of a platform. Each must get the same rules.
var spellings = map[string][]Issuer{
	GitHub: {
		{Preset: GitHub}, {URL: "https://token.actions.githubusercontent.com"}, {URL: "https://TOKEN.actions.githubusercontent.com.:443/"},
		{URL: "https://git.example/_services/token"}, {Preset: GitHub, URL: "https://git.example"},
	},
	GitLab:  {{Preset: GitLab}, {URL: "https://gitlab.com"}, {Preset: GitLab, URL: "https://git.example"}},
	Forgejo: {{URL: "https://codeberg.org/api/actions"}, {Preset: Forgejo, URL: "https://git.example"}},
	Kubernetes: {
		{Preset: Kubernetes}, {URL: "https://kubernetes.default.svc"}, {URL: "https://oidc.eks.eu-west-1.amazonaws.com/id/AB"},
		{URL: "https://container.googleapis.com/v1/projects/p/locations/l/clusters/c"}, {URL: "https://westeurope.oic.prod-aks.azure.com/t/c/"},
	},
	SPIFFE: {{URL: "spiffe://example.org"}, {Preset: SPIFFE, URL: "https://spire.example"}},
	Google: {{Preset: Google}, {URL: "https://accounts.google.com"}, {URL: "accounts.google.com"}},
	"":     {{URL: "https://issuer.example"}},
}

func TestATrustThatWouldAdmitStrangersIsRefused(t *testing.T) {
	jobs := []string{
		"sub=repo:*", "/sub=repo:*", "sub=repo*", "sub=repo:acme*", "sub=repo:acme*/shop:*", "sub=repo:*/shop:ref:refs/heads/main",
		"sub=*:ref:refs/heads/main", "sub=repo:*@7/*", "repository=*/shop", "repository=acme*", "repository_owner=acme*", "repository_id=4*",
		"ref=refs/heads/main environment=production", "event_name=push repository_visibility=private",
		"job_workflow_ref=acme/shared/.github/workflows/a.yml@refs/heads/main",
	}
	projects := []string{"sub=project_path:*", "sub=project_path:acme*", "project_path=acme*", "namespace_path=acme*", "project_id=*2", "ref=main ref_protected=true"}
	pods := []string{"sub=system:serviceaccount:*", "sub=system:*", "sub=system:serviceaccount:*:web", "/kubernetes.io/namespace=*"}
	refused := map[string][]string{
		GitHub:     append([]string{"sub=environment:production", "actor_id=9", "sub=repository_owner_id:7*"}, jobs...),
		Forgejo:    append([]string{"sub=repo:acme-*"}, jobs...),
		GitLab:     append([]string{"user_id=9"}, projects...),
		Kubernetes: append([]string{"/kubernetes.io/serviceaccount/name=web", "kubernetes.io/namespace=shop"}, pods...),
		SPIFFE:     {"sub=spiffe://*", "sub=spiffe://example.org/*", "sub=spiffe://example.org*", "sub=spiffe://example.org/*/*"},
		Google:     {"sub=1*", "email=*@gmail.com", "email=*@*.iam.gserviceaccount.com", "email_verified=true", "/google/compute_engine/zone=europe-west1-b"},
		"":         append(append(jobs, projects...), pods...), // it may be a self-hosted platform
	}
	for platform, issuers := range spellings {
		for _, issuer := range issuers {
			for _, claims := range append([]string{"", "sub=*", "sub=**", "sub=*:*", "aud=https://jeton.example", "iss=https://issuer.example jti=1", "team=*"}, refused[platform]...) {
				if faults, _ := (Trust{Issuer: "i", Claims: claimsOf(claims)}).Check("t", issuer); faults == nil {
					t.Errorf("%q is accepted for %+v", claims, issuer)
				}
			}
		}
	}
}

func TestWhatATrustIsWarnedAbout(t *testing.T) {
	for _, c := range []struct{ platform, claims, warning string }{
		{GitHub, "repository_id=42 ref=refs/heads/main event_name=push", ""},
		{GitHub, "/repository_id=42 environment=production event_name=push", ""},
		{GitHub, "sub=repo:acme@7/shop@42:ref:refs/heads/main event_name=push", ""},
		{GitHub, "repository_owner_id=7 repository=acme/* ref=refs/tags/v* event_name=push", ""},
		{GitHub, "repository=acme/shop ref=refs/heads/main event_name=push", "match [repository_id]"},
		{GitHub, "sub=repo:acme/*:ref:refs/heads/main event_name=push", "match [repository_id]"},
		{GitHub, "repository_owner=acme ref=refs/heads/main event_name=push", "match [repository_owner_id]"},
		{GitHub, "repository_id=42 ref=* event_name=push", "every branch and pull request"},
		{GitHub, "repository_id=42 ref=refs/heads/main event_name=pull_request_target", "a stranger's pull request"},
		{GitHub, "repository_id=42 ref=main event_name=push", "a full name, such as refs/heads/main"},
		{GitHub, "repository_id=42 ref=release/* event_name=push", "a full name"},
		{GitHub, "repository_id=42 ref=refs/heads/a,refs/heads/b event_name=push", "a second trust"},
		{GitHub, "repository_id=42 ref=refs/heads/main branch=main event_name=push", "no such claim"},
		{GitHub, "repository_id=42 ref=*/main event_name=push", ""},
		{GitHub, "repository_id=acme/shop ref=refs/heads/main event_name=push", "[repository_id]: it is a number"},
		{GitHub, "repository_id=42,ref=refs/heads/main environment=production event_name=push", "its own --claim"},
		{GitHub, "repository_id=42 ref=refs/heads/main", "add the claim event_name=push"},
		{GitHub, "sub=repo:acme@7/shop@42:environment:production", "add the claim event_name=push"},
		{GitHub, "repository_id=42 ref=refs/heads/main event_name=*", "a stranger can start"},
		{GitHub, "repository_id=42 ref=refs/heads/main /event_name=workflow_dispatch", ""},
		{GitHub, "repository_id=42 ref=refs/heads/main event_name=workflow_*", "a stranger can start a job of the event [workflow_run]"},
		{GitHub, "repository_id=42 ref=refs/heads/main event_name=issue_comment", "a stranger can start"},
		{Forgejo, "repository_id=42 ref=refs/heads/main", "add the claim event_name=push"},
		{GitLab, "project_id=42 ref_path=main pipeline_source=push", "a full name"},
		{GitLab, "project_id=42 ref=refs/heads/main ref_type=branch pipeline_source=push", "a short name"},
		{Forgejo, "repository_id=42 ref=refs/heads/main event_name=push", ""},
		{Forgejo, "sub=repo:acme-7/shop-42:ref:refs/heads/main event_name=push", "match [repository_id]"},
		{GitLab, "project_id=42 ref_path=refs/heads/main pipeline_source=push", ""},
		{GitLab, "sub=project_path:acme/shop:ref_type:branch:ref:main pipeline_source=push", "match [project_id]"},
		{GitLab, "namespace_path=acme/* ref_protected=true pipeline_source=push", "match [namespace_id]"},
		{GitLab, "project_id=42 ref=main pipeline_source=push", "also matches a tag"},
		{GitLab, "project_id=42 pipeline_source=push", "every branch and merge request"},
		{GitLab, "job_project_id=42 ref_path=refs/heads/main pipeline_source=push", "from a fork"},
		{Kubernetes, "sub=system:serviceaccount:shop:web", ""},
		{Kubernetes, "/kubernetes.io/namespace=team-*", ""},
		{Kubernetes, "sub=system:serviceaccount:shop:default", "[default] is shared"},
		{Kubernetes, "/kubernetes.io/namespace=shop /kubernetes.io/serviceaccount/name=default", "[default] is shared"},
		{SPIFFE, "sub=spiffe://example.org/shop/*", ""},
		{Google, "sub=107517467455664443765", ""},
		{Google, "email=deploy@acme.iam.gserviceaccount.com", "match [sub]"},
		{"", "sub=machine-7", ""},
		{"", "oid=6f1c tid=*", ""},
		{"", "repository_id=42", ""},
		{"", "pipeline_slug=deploy", "make sure that [pipeline_slug] cannot match"},
		{"", "organization_id=7 pipeline_slug=deploy", ""},
		{"", "project_path=acme/shop", "match [project_id]"},
		{"", "sub=organization:acme:*", "make sure that the * in [sub]"},
	} {
		for _, issuer := range spellings[c.platform] {
			faults, warnings := Trust{Issuer: "i", Claims: claimsOf(c.claims)}.Check("t", issuer)
			if faults != nil || len(warnings) != min(len(c.warning), 1) || !strings.Contains(strings.Join(warnings, ""), c.warning) {
				t.Errorf("%q for %+v: faults %q, warnings %q; want the warning %q", c.claims, issuer, faults, warnings, c.warning)
			}
		}
	}
}

func TestATrustThatLeavesTheCustomerOpenGetsAStrongerWarning(t *testing.T) {
	const terraform, unknown = "https://app.terraform.io", "https://issuer.example"
	const certain, likely, mild = "this trust admits strangers: ", "this trust admits strangers if", "Jeton does not know"
	for _, c := range []struct{ url, claims, warning string }{
		{terraform, "sub=organization:*", certain},
		{terraform, "sub=organization:acme*", certain},
		{terraform, "sub=organization:*:project:shop:workspace:prod:run_phase:apply", certain},
		{terraform, "terraform_full_workspace=*:workspace:prod", certain},
		{terraform, "sub=organization:* terraform_run_phase=apply", certain},
		{terraform, "terraform_workspace_name=prod", certain},
		{terraform, "terraform_organization_name=acme*", certain},
		{terraform, "terraform_organization_id=org-*", certain},
		{terraform, "sub=organization:acme:*", mild},
		{terraform, "sub=organization:* terraform_organization_name=acme", mild},
		{terraform, "terraform_full_workspace=organization:acme:project:shop:workspace:prod", mild},
		{terraform, "sub=organization:* terraform_organization_id=org-7", ""},
		{"https://agent.buildkite.com", "pipeline_slug=deploy build_branch=main", certain},
		{"https://agent.buildkite.com", "pipeline_slug=deploy organization_slug=acme", mild},
		{"https://api.pulumi.com/oidc", "sub=pulumi:deploy:org:*", certain},
		{"https://api.pulumi.com/oidc", "sub=pulumi:deploy:org:acme:*", mild},
		{"https://oidc.vercel.com", "sub=owner:*:project:shop:environment:production", certain},
		{unknown, "sub=org/*", likely},
		{unknown, "sub=kunde:*", likely},
		{unknown, "sub=https://issuer.example/tenants/*", likely},
		{unknown, "email=*acme.example", likely},
		{unknown, "email=*@acme.example", mild},
		{unknown, "sub=org/7f3a/project/*", mild},
		{unknown, "sub=acme/*", mild},
	} {
		faults, warnings := Trust{Issuer: "i", Claims: claimsOf(c.claims)}.Check("t", Issuer{URL: c.url})
		if faults != nil || len(warnings) != min(len(c.warning), 1) || !strings.HasPrefix(strings.Join(warnings, ""), c.warning) {
			t.Errorf("%q at %s: faults %q, warnings %q; want %q", c.claims, c.url, faults, warnings, c.warning)
		}
	}
}

func TestTheLeftoversOfTemplatesAreWarnedAbout(t *testing.T) {
	for want, values := range map[int][]string{
		1: {
			"${STAGE}", "shop-$STAGE", "$stage", "$(stage)", "${{ vars.STAGE }}", "{{ .Values.stage }}", "%STAGE%", "#{stage}", "__STAGE__", "<no value>", "<your id>",
			"%!s(int=7)", "map[]", "null", "repo:acme/undefined:*", "None", "1.234567e+06", "1e+06", "1.2345678E7", "1234567.0", "refs/heads/",
		},
		0: {"main", "12e45", "1.10", "2.0", "{7f3a-11}", "arn:aws:iam::7:role/a", "a%2Fb%3Ac", "HOST$", "nullable", "a@b.example", "feature/*"},
	} {
		for _, value := range values {
			for _, issuer := range []Issuer{{URL: "https://issuer.example"}, {Preset: Google}} {
				faults, warnings := Trust{Issuer: "i", Claims: map[string]string{"sub": "7", "stage": value}}.Check("t", issuer)
				if faults != nil || len(warnings) != want || strings.Count(strings.Join(warnings, ""), "[stage] looks like the leftover") != want {
					t.Errorf("%q: faults %q, warnings %q", value, faults, warnings)
				}
			}
		}
	}
}

func TestASPIFFETrustStaysInItsIssuersDomain(t *testing.T) {
	faults, _ := Trust{Issuer: "i", Claims: claimsOf("sub=spiffe://example.org.other/web")}.Check("t", Issuer{URL: "spiffe://example.org"})
	expectFault(t, faults, "in the form spiffe://example.org/PATH")
}

func TestAMalformedTrustIsRefused(t *testing.T) {
	many := map[string]string{}
	for i := range maxClaims + 1 {
		many[strings.Repeat("a", i+1)] = "x"
	}
	sub := claimsOf("sub=a")
	for want, trust := range map[string]Trust{
		"not its URL":              {Issuer: "https://gitlab.com", Claims: sub},
		"1 to 32 [claims]":         {Issuer: "i", Claims: many},
		"[description]":            {Issuer: "i", Claims: sub, Description: strings.Repeat("é", maxDescription+1)},
		"the name of a claim":      {Issuer: "i", Claims: map[string]string{" sub": "a"}},
		"not a valid JSON pointer": {Issuer: "i", Claims: claimsOf("/a~b=c")},
		"are the same claim":       {Issuer: "i", Claims: claimsOf("sub=a /sub=b")},
		"value of claim [unset]":   {Issuer: "i", Claims: claimsOf("sub=a unset=")},
		"value of claim [crlf]":    {Issuer: "i", Claims: map[string]string{"crlf": "42\r"}},
		"value of claim [long]":    {Issuer: "i", Claims: map[string]string{"long": strings.Repeat("x", maxClaimValue+1)}},
	} {
		expectFault(t, trust.CheckForm("t"), want)
	}
	expectFault(t, Trust{Issuer: "i", Claims: sub}.CheckForm("a/b"), "the name of a trust")
}

func expectFault(t *testing.T, faults []string, want string) {
	t.Helper()
	if len(faults) != 1 || !strings.Contains(faults[0], want) {
		t.Errorf("faults %q, want one with %q", faults, want)
	}
}
