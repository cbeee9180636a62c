package audit

import (
	"cmp"
	"fmt"
	"strings"

	"jeton/internal/codes"
)

// Sentence says in plain words what happened. It has no full stop, because it may end with a
// name. It contains text from clients, which must be escaped wherever it is shown.
func (r Record) Sentence() string {
	if from := r.GuardAddresses(); from != nil {
		return r.sentenceWithRule() + "; " + from.phrase()
	}
	return r.sentenceWithRule()
}

func (r Record) sentenceWithRule() string {
	switch f := &r.fields; {
	case f.Rule != "":
		return r.sentence() + ", by the rule " + word(f.Rule)
	case f.Mode != "" && r.Outcome == Refused:
		return r.sentence() + "; it passed, because the service is only observed"
	}
	return r.sentence()
}

func (r Record) sentence() string {
	f := &r.fields
	if f.From != "" {
		return r.summarySentence()
	}
	switch r.Action {
	case "access_granted":
		return r.actor() + " was allowed " + r.request()
	case "access_denied":
		if f.Reason == codes.ReasonNoRule {
			return r.actor() + " was refused " + r.request() + ": no rule admits it"
		}
		if f.Unmet != "" {
			return r.actor() + " was refused " + r.request() + ": it requires " + f.Unmet
		}
		return r.actor() + " was refused " + r.request()
	case "authentication_success":
		return r.actor() + " authenticated"
	case "authentication_failed":
		return strings.TrimSuffix(r.failure()+": "+f.Failure, ": ") + r.fingerprint()
	case "anonymous_access_denied":
		return "A caller without credentials was refused " + r.request()
	case "run_as_granted":
		return r.actor() + " ran as " + word(f.RunAs)
	case "run_as_denied":
		return r.actor() + " was not allowed to run as " + word(f.RunAs)
	case "events_dropped":
		return fmt.Sprintf("The node dropped %d events, because it could not write them fast enough", f.Dropped)
	}
	if r.Outcome == Unknown {
		return r.actor() + " " + r.deed() + ", or tried to: the outcome is unknown"
	}
	if f.Differences != nil {
		return r.actor() + " " + r.deed() + ": " + strings.Join(f.Differences, "; ")
	}
	return r.actor() + " " + r.deed()
}

func (r Record) actor() string {
	switch {
	case r.User == "" && r.fields.Member != "":
		return "A request through another node"
	case r.User == "":
		return "The cluster"
	case r.fields.Claimed:
		return "A caller that claims to be " + word(r.User) + r.credential()
	case r.RunBy != "":
		return word(r.RunBy) + ", as " + word(r.User) + ","
	}
	return word(r.User) + r.credential()
}

func (r Record) fingerprint() string {
	if r.fields.Fingerprint == "" {
		return ""
	}
	return " (fingerprint " + r.fields.Fingerprint + ")"
}

// trustType is the authentication.token.type of a caller that a trust has admitted.
const trustType = "_service_account_trust"

// credential says in parentheses what the caller presented, or returns "". Many workloads share one
// trust, so only the JWT's subject tells which of them it was.
func (r Record) credential() string {
	f := &r.fields
	switch {
	case f.Token != "" && f.Subject != "":
		return " (trust " + word(f.Token) + ", subject " + word(f.Subject) + ")"
	case f.Subject != "":
		return " (subject " + word(f.Subject) + ")"
	case f.Token == "":
		return ""
	case f.TokenType == trustType:
		return " (trust " + word(f.Token) + ")"
	case f.Previous:
		return " (token " + word(f.Token) + ", previous secret)"
	}
	return " (token " + word(f.Token) + ")"
}

// The paths at which the console creates and invalidates the access tokens that are its sessions.
const (
	signInPath  = "/_console/sign-in"
	signOutPath = "/_console/sign-out"
)

// request names what the caller asked for.
func (r Record) request() string {
	f := &r.fields
	switch {
	case f.Service != "":
		return strings.TrimSpace(f.ClientVerb+" "+cmp.Or(f.ClientPath, "a request")) + " at the service " + word(f.Service)
	case f.ClientPath != "":
		return strings.TrimSpace(f.ClientVerb+" "+f.Host+f.ClientPath) + " at a gateway"
	case f.Path == "/_jeton/auth" || strings.HasPrefix(f.Path, "/_jeton/auth/") || f.Requirement != "":
		return "through a gateway"
	case f.Path != "":
		return strings.TrimSpace(f.Method + " " + f.Path)
	}
	return cmp.Or(f.Action, "access")
}

func (r Record) failure() string {
	switch {
	case strings.HasPrefix(r.fields.Realm, "_join_"):
		return "A node failed to join: its token or secret is wrong"
	case r.fields.Reason == codes.ReasonMisconfigured && r.User == "":
		return "A caller was refused " + r.request()
	case r.User == "" && r.fields.Subject != "":
		return "A workload" + r.credential() + " was refused " + r.request()
	case r.User == "":
		return "A caller with an invalid credential was refused " + r.request()
	case r.fields.Path == signInPath:
		return r.actor() + " failed to sign in to the console"
	case r.fields.Requirement != "" || r.fields.ClientPath != "":
		return r.actor() + " was refused " + r.request()
	case r.fields.Path != "":
		return r.actor() + " failed to authenticate for " + r.request()
	}
	return r.actor() + " failed to authenticate"
}

// deeds are the predicates of changes, by event.action. {FIELD} is a field of the changed
// object, and {account} the account that it belongs to.
var deeds = map[string]string{
	"put_user":            "saved the user {name} with the roles {roles}",
	"delete_user":         "deleted the user {name}",
	"change_password":     "changed the password of {name}",
	"change_enable_user":  "enabled the user {name}",
	"change_disable_user": "disabled the user {name}",
	"sign_in_person":      "was identified by the provider {issuer}",
	"redeem_login_code":   "logged in on the command line",

	"put_role":          "saved the role {name}",
	"delete_role":       "deleted the role {name}",
	"put_privileges":    "saved the privilege {name} of the application {application}",
	"delete_privileges": "deleted the privilege {privileges} of the application {application}",

	"put_role_mapping":    "saved the role mapping {name} with the roles {roles}",
	"delete_role_mapping": "deleted the role mapping {name}",

	"put_user_managed_service_account":    "saved the account {name} with the roles {roles}",
	"delete_user_managed_service_account": "deleted the account {name}",
	"create_service_token":                "created the token {name} of {account}",
	"delete_service_token":                "revoked the token {name} of {account}",
	"rotate_service_token":                "rotated the token {name} of {account}",
	"renew_service_token":                 "renewed the token {name} of {account}",
	"enroll_service_token":                "enrolled a machine at {enrolled_from} with the token {name} of {account}",
	"report_second_holder":                "tried from {refused_from} to renew or enroll the token {name} of {account}, as another holder had done from {renewed_from}",
	"revoke_previous_secret":              "revoked the previous value of the token {name} of {account}",
	"import_service_tokens":               "imported {tokens}",

	"put_issuer":         "saved the issuer {name} with the URL {url}",
	"delete_issuer":      "deleted the issuer {name}",
	"change_issuer_keys": "replaced the keys of the issuer {name}",
	"put_trust":          "saved the trust {name} of {account}, for {claims} from the issuer {issuer}",
	"delete_trust":       "deleted the trust {name} of {account}",

	"put_service":    "saved the service {name} in mode {mode}",
	"delete_service": "deleted the service {name}",

	"forget_instance": "declared the instance {instance} dead",

	"create_token":      "obtained an access token for {name}",
	"refresh_token":     "refreshed an access token of {name}",
	"invalidate_token":  "revoked an OAuth token",
	"invalidate_tokens": "revoked the OAuth tokens of the user {name} in the realm {realm}",

	"found_cluster":        "bootstrapped the cluster {name}",
	"put_cluster_settings": "changed the cluster settings {names}",
	"raise_level":          "raised the feature level to {level}",
	"delete_join_token":    "revoked a join token",
	"create_join_token":    "created a join token",
	"confirm_time":         "confirmed that the time is {time}",
	"save_backup":          "saved a backup",
	"restore_backup":       "restored a backup",

	"remove_node":         "removed the node {node}",
	"leave_node":          "made the node {node} leave",
	"promote_node":        "made the node {node} a voter",
	"demote_node":         "made the node {node} a non-voter",
	"transfer_leadership": "transferred the leadership",
	"repair_node":         "repaired the node {node}",
	"admit_node":          "admitted the node {node}",
	"update_node":         "updated the record of the node {node}",
	"set_node_voting":     "set voting to {voting} for the node {node}",
	"retire_node":         "retired the node {node}",

	"begin_ca_rotation":   "began to rotate the CA",
	"release_ca_rotation": "released the rotation of the CA",
	"switch_ca":           "switched to the new CA",
	"finish_ca_rotation":  "finished rotating the CA",

	"rotate_service_roots": "replaced the root certificates of all services",
	"rotate_service_root":  "replaced the root certificate of the service {name}",
}

// deed is the predicate of a change.
func (r Record) deed() string {
	template, known := deeds[r.Action]
	switch {
	case r.Action == "create_token" && r.fields.Path == signInPath:
		return "signed in to the console"
	case r.Action == "invalidate_token" && r.fields.Path == signOutPath:
		return "signed out of the console"
	case r.Action == "create_token" && r.text("name") == r.User:
		return "obtained an access token"
	case r.Action == "rotate_service_token" && r.object["expiration"] != nil:
		template += " and set its expiry"
	case r.Action == "invalidate_tokens" && r.text("realm") == "":
		template = "revoked the OAuth tokens of {name}"
	case r.Action == "invalidate_tokens" && r.text("name") == "":
		template = "revoked the OAuth tokens of the realm {realm}"
	case !known: // of a newer release
		return strings.TrimSuffix("made the change "+word(r.Action)+": "+r.Detail, ": ")
	}
	if r.field("roles") == "" {
		template = strings.Replace(template, "with the roles {roles}", "without roles", 1)
	}
	if r.object["enabled"] == false {
		template += ", disabled"
	}
	var b strings.Builder
	for template != "" {
		var text, name string
		text, template, _ = strings.Cut(template, "{")
		name, template, _ = strings.Cut(template, "}")
		b.WriteString(text + r.field(name))
	}
	return b.String()
}

// tokens names the tokens of an import.
func (r Record) tokens() string {
	all := r.subjects()
	if len(all) == 1 {
		return "the token " + word(all[0].token) + " of " + word(all[0].account)
	}
	return fmt.Sprintf("%d tokens", len(all))
}

// field returns the value of a placeholder in deeds.
func (r Record) field(name string) string {
	switch value := r.object[name]; {
	case value != nil:
		return words(value)
	case name == "account":
		return word(r.account())
	case name == "tokens":
		return r.tokens()
	case name == "node":
		return word(cmp.Or(r.text("name"), r.text("id")))
	}
	return ""
}
