package keyfile

import (
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
	"sync"

	"jeton/internal/text/lazyregexp"
)

// IsStandIn reports whether the value looks like a masked key, a password hash or a placeholder.
// Whoever has seen the old system's pages or database may know such a value.
func IsStandIn(value string) bool { return value != "" && checkIsKey(value) != nil }

var passwordHash = lazyregexp.New(`^(\$(2[abxy]?|[1567y]|apr1|argon2(id?|d)|scrypt|pbkdf2[\w-]*|bcrypt-sha256)\$|\$[PH]\$|` +
	`(?i:\{(s?sha\d*|s?md5|crypt|bcrypt|scrypt|argon2|pbkdf2\w*)\})|(pbkdf2|scrypt|argon2|bcrypt|SCRAM-SHA)[\w:-]*\$|sha(1|256|512)\$)`)

var (
	// masked is a key whose middle or end is hidden or left out, as lists of keys show it.
	masked = lazyregexp.New(`\*{4}|x{8}|X{8}|••|…|^[\w-]*(\.{3,}|\*{3}|#{4,})[\w-]*$`)
	// template is a variable that was not replaced, or what a program prints instead of a secret.
	template = lazyregexp.New(`^(<[\w.:-]+>|\[[\w.:-]+\]|\$?\{+[\w.:-]+\}+|\$\([\w.:-]+\)|\$[A-Z_][A-Z\d_]*|%\w+%|System\.[A-Za-z.]+(\[\])?)$`)
	// escaped is a key with the characters that keep a spreadsheet or a program from interpreting it.
	escaped = lazyregexp.New(`^('[-+=@].*|'[\w+/=.:-]+'?|=".*"|"[\w+/=.:-]+"|b'.*')$`)
	// stored is a key that Vault or SOPS has encrypted, or its address in 1Password or at AWS.
	stored = lazyregexp.New(`^(vault:v\d+:|ENC\[|op://|arn:aws[\w-]*:)`)

	placeholderWords = []string{"redacted", "placeholder", "changeme", "replaceme", "yourapi", "yourkey", "yourtoken", "yoursecret", "keyhere", "tokenhere", "secrethere", "goeshere"}
	withoutJoiners   = strings.NewReplacer("-", "", "_", "")
)

// checkIsKey refuses a value that stands in for a key.
func checkIsKey(value string) error {
	letters := withoutJoiners.Replace(strings.ToLower(value))
	switch {
	case passwordHash.MatchString(value):
		return errors.New("the value is a password hash, such as bcrypt, from which the key cannot be recovered: get the key from its caller, or give the caller a token with `jeton token create`")
	case masked.MatchString(value):
		return errors.New("the value is masked: export the whole key or its SHA-256")
	case strings.Trim(value, value[:1]+"-") == "" || template.MatchString(value) ||
		slices.ContainsFunc(placeholderWords, func(word string) bool { return strings.Contains(letters, word) }):
		return errors.New("the value is a placeholder: fill in the real key")
	case stored.MatchString(value):
		return errors.New("the value is encrypted, or is an address in a secret store: export the key itself or its SHA-256")
	case strings.HasPrefix(letters, "sha256:"):
		return errors.New("the value is a hash: if it is the SHA-256 of exactly the key, put it into the column sha256, without the prefix")
	}
	return nil
}

// placeholderSums has the hashes of what an export has where it has no key.
var placeholderSums = sync.OnceValue(func() map[[sha256.Size]byte]bool {
	sums := map[[sha256.Size]byte]bool{}
	const known = `,null,nil,none,undefined,\N,n/a,todo,test,password,secret,changeme,redacted,[redacted],<redacted>,[filtered],placeholder,` +
		`your-api-key,your_api_key,your-api-key-here,your_api_key_here,your-api-key-goes-here,your_api_key_goes_here,` +
		`[object Object],None,System.Security.SecureString,00000000-0000-0000-0000-000000000000`
	for text := range strings.SplitSeq(known, ",") {
		for _, end := range []string{"", "\n", "\r\n"} { // echo adds one
			sums[sha256.Sum256([]byte(text+end))], sums[sha256.Sum256([]byte(strings.ToUpper(text)+end))] = true, true
		}
	}
	for c := ' '; c <= '~'; c++ {
		for length := range 129 {
			sums[sha256.Sum256([]byte(strings.Repeat(string(c), length)))] = true
		}
	}
	return sums
})

// CheckSum refuses the SHA-256 of an empty key or of a well-known placeholder.
func CheckSum(sum [sha256.Size]byte) error {
	if placeholderSums()[sum] {
		return errors.New("sha256 is the hash of an empty key, a mask or a well-known placeholder: hash the real key")
	}
	return nil
}
