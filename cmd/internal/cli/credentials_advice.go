package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"jeton/model/account"
	"jeton/model/token"
)

// RefusedTokenAdvice follows a node's refusal of a token. A node does not tell an unauthenticated client the reason.
const RefusedTokenAdvice = "may be incomplete, expired, rotated, revoked or from a different cluster, or its account may be disabled; an administrator can find out with 'jeton token inspect --value-file'"

// FileTokenAdvice returns a line to append if a refused token may be a file token, or "". Only built-in
// accounts have file tokens, and their secrets look like those of other tokens.
func FileTokenAdvice(secret string) string {
	bearer, parsed := token.ParseBearer(secret)
	if _, builtIn := account.Lookup(bearer.Namespace, bearer.Service); !parsed || !builtIn {
		return ""
	}
	return "\na file token, from 'jeton service-tokens', works only at nodes that have it in their own service_tokens file; " +
		"an administrator can list those nodes with: jeton token inspect " + bearer.Account() + " --all-nodes"
}

// refusedCredential names the credential that authorization has chosen, and what may be wrong with it.
func (p *Program) refusedCredential(f ClientFlags) string {
	password := "the password"
	switch {
	case f.token != "" && Exists(f.token):
		return "--token has the name of a file, so use --token-file"
	case f.token != "":
		return "the token in --token " + RefusedTokenAdvice
	case f.TokenFile != "":
		return "the token in --token-file " + RefusedTokenAdvice
	case !f.givesCredential() && p.Getenv("JETON_TOKEN") != "":
		return "the token in JETON_TOKEN " + RefusedTokenAdvice
	case f.PasswordFile != "":
		password += " in --password-file"
	case p.Getenv("JETON_PASSWORD") != "":
		password += " in JETON_PASSWORD"
	}
	return fmt.Sprintf("%s is not that of the user %s, or that user is unknown or disabled", password, cmp.Or(f.user, p.Getenv("JETON_USER"), "elastic"))
}

// mistakenCredentialFlag returns a line to append if a refused credential may have been meant as the command's input.
func mistakenCredentialFlag(cmd *cobra.Command, f ClientFlags) string {
	switch newPassword := cmd.Flag("new-password-file"); {
	case f.PasswordFile != "" && newPassword != nil && !newPassword.Changed:
		return "\n--password-file is for your own password; give the new password with --new-password-file"
	case f.PasswordFile != "" && cmd.Flag("passphrase-file") != nil:
		return "\n--password-file is for your own password; give the backup's passphrase with --passphrase-file"
	case f.PasswordFile != "" && f.user == "":
		return "\nif you are a different user, add --user"
	case f.user != "" && cmd.Name() == "audit":
		return "\n--user says who runs the command; to see the events of a user, give --account"
	case f.user != "" && cmd.Name() == "list":
		return "\n--user says who runs the command; --help shows how to filter the list"
	}
	return ""
}

var errEnrollmentString = errors.New("that is an enrollment string, not a token: give it to 'jeton enroll DIRECTORY' on stdin; " +
	"then use --identity DIRECTORY for a guard or a proxy, or --token-file DIRECTORY/token")

// CheckNotEnrollment refuses an enrollment string that was given in place of a token or a JWT.
func CheckNotEnrollment(value string) error {
	if strings.HasPrefix(value, token.EnrollmentPrefix) {
		return errEnrollmentString
	}
	return nil
}

// LoginError returns the error for a login's unusable secret. A login that names no account is a usage error
// unless its token names the account, which an enrollment string does not.
func LoginError(err error, account string) error {
	if account == "" && errors.Is(err, errEnrollmentString) {
		return UsageErrorf("%v", err)
	}
	return err
}
