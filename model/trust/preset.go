package trust

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/wildcard"
	"jeton/model/workload"
)

// The names of the presets.
const (
	GitHub     = "github"
	GitLab     = "gitlab"
	Forgejo    = "forgejo"
	Kubernetes = "kubernetes"
	SPIFFE     = "spiffe"
	Google     = "google"
)

// Presets returns the names of the presets, sorted.
func Presets() []string { return slices.Sorted(maps.Keys(platforms)) }

// platform is what Jeton knows about one kind of issuer.
type platform struct {
	url     string // the default; "" if there is none
	example string // of a URL, if there is no default
	// known matches HOST/PATH of the issuers that belong to the platform even without a preset.
	known *lazyregexp.Regexp
	// identities are the conditions that limit a trust to one owner; the first match counts.
	identities []identity
	advice     string // names such conditions
	// event is the claim that says what started a job. A new trust must state it.
	event event
	// exposures and warn return the platform's further mistakes and warnings about a valid trust; nil if it has none.
	exposures, warn func(claims map[string]string) []string
}

// event is a claim, with examples of its values that others can cause.
type event struct{ claim, examples string }

var actionsEvent = event{"event_name", "[issue_comment] and [workflow_run]"}

// identity is a form of condition that no stranger can meet.
type identity struct {
	claim string
	form  *lazyregexp.Regexp // of the condition's value, stars included
	// idClaim is set if the condition rests on a name, which a stranger can register once it is
	// free. It is the claim to use instead.
	idClaim string
}

var (
	exact = lazyregexp.New(`^[^*]+$`)
	// In a path, the owner's name must be complete: acme* also matches acme-evil.
	ownerPath   = lazyregexp.New(`^[^*/]+/`)
	ownerOrPath = lazyregexp.New(`^[^*/]+(/|$)`)
)

// platforms has a row for each preset. Some claims are missing on purpose: anybody can call a
// public reusable workflow (job_workflow_ref), and can get a user to start a job (actor_id,
// user_id). An owner can also customize sub, so even an exact one must name the owner.
var platforms = map[string]platform{
	GitHub: {
		url:   "https://token.actions.githubusercontent.com",
		known: lazyregexp.New(`^token\.actions\.(githubusercontent|[^/]+\.ghe)\.com(/|$)|/_services/token$`),
		identities: []identity{
			{"repository_id", exact, ""},
			{"repository_owner_id", exact, ""},
			{"enterprise_id", exact, ""},
			{"sub", lazyregexp.New(`^repo:[^*/:@]+@\d+/|^repository(_owner)?_id:\d+(:|$)`), ""},
			{"sub", lazyregexp.New(`^repo:[^*/:@]+[/@]`), "repository_id"},
			{"sub", lazyregexp.New(`^repository_owner:[^*:]+(:|$)`), "repository_owner_id"},
			{"repository", ownerPath, "repository_id"},
			{"workflow_ref", ownerPath, "repository_id"},
			{"repository_owner", exact, "repository_owner_id"},
			{"enterprise", exact, "enterprise_id"},
		},
		advice: "add [repository_id] or [repository_owner_id] with an exact value",
		event:  actionsEvent,
		warn:   warnActions,
	},
	Forgejo: {
		example: "https://codeberg.org/api/actions",
		known:   lazyregexp.New(`/api/actions$`),
		identities: []identity{
			{"repository_id", exact, ""},
			{"repository_owner_id", exact, ""},
			// In repo:OWNER-123/, the number may be an id or a part of the name.
			{"sub", lazyregexp.New(`^repo:[^*/:]+/`), "repository_id"},
			{"repository", ownerPath, "repository_id"},
			{"workflow_ref", ownerPath, "repository_id"},
			{"repository_owner", exact, "repository_owner_id"},
		},
		advice: "add [repository_id] or [repository_owner_id] with an exact value, or [repository] if its JWTs have no ids",
		event:  actionsEvent,
		warn:   warnActions,
	},
	GitLab: {
		url:   "https://gitlab.com",
		known: lazyregexp.New(`^gitlab\.[^/]+$`),
		identities: []identity{
			{"project_id", exact, ""},
			{"namespace_id", exact, ""},
			{"job_project_id", exact, ""},
			{"job_namespace_id", exact, ""},
			{"sub", lazyregexp.New(`^project_id:\d+(:|$)`), ""},
			{"sub", lazyregexp.New(`^project_path:[^*/:]+/`), "project_id"},
			{"project_path", ownerPath, "project_id"},
			{"job_project_path", ownerPath, "job_project_id"},
			{"namespace_path", ownerOrPath, "namespace_id"},
			{"job_namespace_path", ownerOrPath, "job_namespace_id"},
		},
		advice:    "add [project_id] or [namespace_id] with an exact value",
		event:     event{"pipeline_source", "[merge_request_event]"},
		exposures: gitLabExposures,
		warn:      warnGitLab,
	},
	// A cluster and a trust domain have one owner, who also controls their names.
	Kubernetes: {
		url:   "https://kubernetes.default.svc.cluster.local",
		known: lazyregexp.New(`^(kubernetes\.default\.svc([./]|$)|oidc\.eks\.[^/]+\.amazonaws\.com/|container\.googleapis\.com/|[^/]+\.oic\.prod-aks\.azure\.com/)`),
		identities: []identity{
			{"sub", lazyregexp.New(`^system:serviceaccount:[^*:]`), ""},
			{"/kubernetes.io/namespace", lazyregexp.New(`[a-z0-9]`), ""},
			{"/kubernetes.io/serviceaccount/uid", exact, ""},
			{"/kubernetes.io/pod/uid", exact, ""},
		},
		advice: "add [sub] in the form system:serviceaccount:NAMESPACE:NAME, or [/kubernetes.io/namespace]",
		warn:   warnKubernetes,
	},
	SPIFFE: {
		example:    "spiffe://example.org",
		identities: []identity{{"sub", lazyregexp.New(`^spiffe://[^*/]+/.*[^*/]`), ""}},
		advice:     "add [sub] in the form spiffe://DOMAIN/PATH",
	},
	Google: {
		url:   "https://accounts.google.com",
		known: lazyregexp.New(`^accounts\.google\.com$`),
		identities: []identity{
			{"sub", exact, ""},
			{"/google/compute_engine/project_number", exact, ""},
			{"/google/compute_engine/project_id", exact, ""}, // never given out again
			// No star: the service accounts of all customers share several domains.
			{"email", exact, "sub"},
		},
		advice: "add [sub], the service account's number, or [/google/compute_engine/project_number] with an exact value",
	},
}

// Platform returns the preset whose rules apply to the issuer: its own, or the one that its URL
// belongs to. It returns "" for an unknown platform.
func (i Issuer) Platform() string {
	if i.Preset != "" {
		return i.Preset
	}
	return platformAt(i.URL)
}

func platformAt(issuerURL string) string {
	u, err := url.Parse(issuerURL)
	if err != nil {
		return ""
	}
	if u.Scheme == "spiffe" {
		return SPIFFE
	}
	place := hostOf(u) + strings.TrimRight(u.Path, "/")
	for _, name := range Presets() {
		if known := platforms[name].known; known != nil && known.MatchString(place) {
			return name
		}
	}
	return ""
}

// hostOf returns the host's name in its usual spelling.
func hostOf(u *url.URL) string { return strings.TrimSuffix(strings.ToLower(u.Hostname()), ".") }

func warnActions(claims map[string]string) (warnings []string) {
	if !narrows(claims, "ref", "environment", "workflow_ref", "job_workflow_ref") && !namesRef(claims["sub"]) {
		warnings = append(warnings, "every branch and pull request matches this trust; add [ref] or [environment]")
	}
	// A pattern with a star never admits ForkEvent.
	admitted := slices.DeleteFunc(slices.Clone(strangersEvents), func(event string) bool { return !wildcard.MatchStars(claims["event_name"], event) })
	switch fork := workload.ForkEvent; {
	case claims[fork.Claim] == fork.Pattern:
		warnings = append(warnings, "a stranger's pull request can start a job of the event ["+fork.Pattern+"]; make sure that the job does not run the pull request's code")
	case len(admitted) > 0:
		warnings = append(warnings, "a stranger can start a job of the event ["+admitted[0]+"]; make sure that the job neither runs their code nor trusts their text")
	}
	return warnings
}

// strangersEvents can be caused by somebody who may only read the repository.
var strangersEvents = strings.Fields(`
	workflow_run issue_comment issues discussion discussion_comment fork watch gollum check_run check_suite status
	pull_request pull_request_review pull_request_review_comment`)

// namesGitLabRef reports whether the claims limit a job's ref or environment by more than [ref].
func namesGitLabRef(claims map[string]string) bool {
	return narrows(claims, "ref_path", "ref_protected", "environment") || namesRef(claims["sub"])
}

func warnGitLab(claims map[string]string) []string {
	if !namesGitLabRef(claims) && !narrows(claims, "ref") {
		return []string{"every branch and merge request matches this trust; add [ref_path] or [ref_protected]"}
	}
	return nil
}

func gitLabExposures(claims map[string]string) (exposures []string) {
	if !namesGitLabRef(claims) && narrows(claims, "ref") && claims["ref_type"] == "" {
		exposures = append(exposures, "[ref] also matches a tag with the branch's name; use [ref_path], such as refs/heads/main")
	}
	if narrows(claims, "job_project_id", "job_project_path", "job_namespace_id", "job_namespace_path") &&
		!narrows(claims, "project_id", "project_path", "namespace_id", "namespace_path", "sub") {
		exposures = append(exposures, "a merge request from a fork can match the claims that begin with job_; add [project_id]")
	}
	return exposures
}

func warnKubernetes(claims map[string]string) []string {
	if strings.HasSuffix(claims["sub"], ":default") || claims["/kubernetes.io/serviceaccount/name"] == "default" {
		return []string{"the service account [default] is shared by all pods of its namespace that name no other; give the workload its own service account"}
	}
	return nil
}

// narrows reports whether one of the named claims has a condition that can fail.
func narrows(claims map[string]string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.Trim(claims[name], "*") != "" })
}

// namesRef reports whether a condition on a job's sub limits its ref or environment.
var namesRef = lazyregexp.New(`:(ref|environment):[^*]|:pull_request$`).MatchString
