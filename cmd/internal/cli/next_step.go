package cli

import "regexp"

// nextSteps completes the API's errors, whose words must stay and which have no types of their own.
var nextSteps = []struct{ pattern, step string }{
	{`user \[.*\] is reserved and cannot be deleted`, "to lock a built-in user out, use 'jeton user disable'"},
	{`user \[.*\] is reserved and only`, "for different roles, add a user with 'jeton user create'; to change the password, use 'jeton user password'"},
	{`role \[.*\] is reserved`, "make a role with a different name, as with 'jeton role create', and assign it in place of the built-in role"},
	{`role descriptor metadata keys may not start`, "such keys mark a built-in role, which cannot be changed; make your own role without them, as with 'jeton role create'"},
	{`invalid service token name \[.*\*`, "this command takes one name, not a pattern; 'jeton token list' shows the names, and 'jeton account disable' locks out all tokens of an account"},
	{`for setting \[.*\], must be >=`, "to restore the default, which turns an optional limit off, give no value, as in 'jeton settings set NAME='"},
	{`unknown cluster privilege`, "the usual privileges are monitor, read_security, read_audit and manage_security; docs/reference/privileges.md describes them"},
	{`service has the same \[url\]`, "or give this service a different URL; 'jeton service list' shows the URLs"},
	{`namespace is reserved`, "choose a different namespace, such as your team's name"},
	{`failed to parse role.* unexpected field`, "correct or remove that field; 'jeton role show superuser' prints an example with the usual fields"},
	{`\[jeton-backup VERSION\]($|; nothing| \()`, "give a file from 'jeton backup save'; a file from 'jeton export' is for 'jeton apply -f'"},
}

// nextStep returns a line to append to an error's message, or "".
func nextStep(message string) string {
	for _, next := range nextSteps {
		if regexp.MustCompile(next.pattern).MatchString(message) {
			return "\n" + next.step
		}
	}
	return ""
}
