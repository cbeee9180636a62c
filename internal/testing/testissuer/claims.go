package testissuer

import (
	"crypto/rand"
	"maps"
	"time"
)

// Claims are the payload of a JWT.
type Claims map[string]any

// With returns a copy in which the claim has that value.
func (c Claims) With(name string, value any) Claims {
	c = maps.Clone(c)
	c[name] = value
	return c
}

// Without returns a copy that lacks the claim.
func (c Claims) Without(name string) Claims {
	c = maps.Clone(c)
	delete(c, name)
	return c
}

// At returns a copy that was issued at that time and has the same lifetime.
func (c Claims) At(now time.Time) Claims {
	shift := now.Unix() - c["iat"].(int64)
	c = maps.Clone(c)
	for _, name := range []string{"iat", "nbf", "exp"} {
		if seconds, ok := c[name].(int64); ok {
			c[name] = seconds + shift
		}
	}
	return c
}

func (i *Issuer) issued(lifetime time.Duration, c Claims) Claims {
	now := time.Now()
	c["iss"], c["jti"] = i.URL, rand.Text()
	c["iat"], c["nbf"], c["exp"] = now.Unix(), now.Unix(), now.Add(lifetime).Unix()
	return c
}

const commit = "0a1b2c3d4e5f60718293a4b5c6d7e8f901234567"

// GitHub returns the claims of a job for a push to main in acme/shop, whose repository_id is 42.
func (i *Issuer) GitHub(audience string) Claims {
	const workflow = "acme/shop/.github/workflows/deploy.yml@refs/heads/main"
	return i.issued(5*time.Minute, Claims{
		"aud": audience, "sub": "repo:acme@7/shop@42:ref:refs/heads/main",
		"repository": "acme/shop", "repository_id": "42", "repository_owner": "acme", "repository_owner_id": "7",
		"repository_visibility": "private", "ref": "refs/heads/main", "ref_type": "branch", "sha": commit,
		"head_ref": "", "base_ref": "", "event_name": "push", "workflow": "deploy", "workflow_ref": workflow,
		"workflow_sha": commit, "job_workflow_ref": workflow, "job_workflow_sha": commit, "actor": "acme-bot",
		"actor_id": "9", "run_id": "1001", "run_number": "12", "run_attempt": "1", "runner_environment": "github-hosted",
	})
}

// Forgejo returns the claims of the same job as GitHub, on Forgejo.
func (i *Issuer) Forgejo(audience string) Claims {
	return i.issued(time.Hour, Claims{
		"aud": audience, "sub": "repo:acme-7/shop-42:ref:refs/heads/main",
		"repository": "acme/shop", "repository_id": "42", "repository_owner": "acme", "repository_owner_id": "7",
		"ref": "refs/heads/main", "ref_type": "branch", "sha": commit, "event_name": "push", "actor": "acme-bot", "actor_id": "9",
	})
}

// GitLab returns the claims of a job for a push to main in acme/shop, whose project_id is 42.
func (i *Issuer) GitLab(audience string) Claims {
	return i.issued(5*time.Minute, Claims{
		"aud": audience, "sub": "project_path:acme/shop:ref_type:branch:ref:main",
		"project_id": "42", "project_path": "acme/shop", "namespace_id": "7", "namespace_path": "acme",
		"job_project_id": "42", "ref": "main", "ref_type": "branch", "ref_path": "refs/heads/main", "ref_protected": "true",
		"sha": commit, "pipeline_id": "1001", "pipeline_source": "push", "job_id": "2002", "user_id": "9",
		"runner_id": 31, "groups_direct": []string{"acme", "acme/platform"}, "ci_config_sha": nil,
	})
}

// Kubernetes returns the claims of a projected token. Each call is for a new pod.
func (i *Issuer) Kubernetes(audience, namespace, serviceAccount string) Claims {
	object := func(name, uid string) Claims { return Claims{"name": name, "uid": uid} }
	return i.issued(time.Hour, Claims{
		"aud": []string{audience}, "sub": "system:serviceaccount:" + namespace + ":" + serviceAccount,
		"kubernetes.io": Claims{
			"namespace":      namespace,
			"serviceaccount": object(serviceAccount, "uid-"+namespace+"-"+serviceAccount),
			"pod":            object(serviceAccount+"-"+rand.Text()[:5], rand.Text()),
			"node":           object("node0", "uid-node0"),
		},
	})
}

// SPIFFE returns the claims of a JWT-SVID, which has no iss and no jti. The issuer's URL must be
// spiffe://DOMAIN, and path begins with a slash.
func (i *Issuer) SPIFFE(audience, path string) Claims {
	return i.issued(5*time.Minute, Claims{"aud": []string{audience}, "sub": i.URL + path}).Without("iss").Without("jti").Without("nbf")
}

// Google returns the claims of a virtual machine in the project acme-shop.
func (i *Issuer) Google(audience string) Claims {
	const id = "107517467455664443765"
	return i.issued(time.Hour, Claims{
		"aud": audience, "sub": id, "azp": id, "email": "deploy@acme-shop.iam.gserviceaccount.com", "email_verified": true,
		"google": Claims{"compute_engine": Claims{
			"project_id": "acme-shop", "project_number": 739419398126, "zone": "europe-west1-b",
			"instance_id": "152986662232938449", "instance_name": "deploy-1",
		}},
	}).Without("jti").Without("nbf")
}
