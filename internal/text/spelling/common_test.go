package spelling

import "testing"

func TestMistakesOfAnyValueAreNamed(t *testing.T) {
	wantAdvice(t, Common, map[string][]string{
		"": {
			"", "contractors", "Domain Admins", "Not Assigned", "-Kq3x", "Équipe d’achat", "O'Brien", `say "hi"`, "開発", "auth0|42",
			"CN=a, OU=b,DC=c", "/contractors", "*@example.com", "HOST$", "nullable",
		},
		"U+00A0, a no-break space":       {"interns\u00a0", "Domain\u00a0Admins", "!a\u00a0"},
		"U+200B, a zero-width space":     {"\u200binterns"},
		"U+FEFF, a byte order mark":      {"\ufeffinterns"},
		"U+0009, a tab":                  {"a\tb"},
		"U+2009, a typographic space":    {"a\u2009b"},
		"U+3164, an invisible character": {"a\u3164"},
		"begins or ends with a space":    {" interns", "interns "},
		"quotes around it":               {`"interns"`, "'interns'", "`interns`", "«interns»"},
		"typographic quotes":             {"“interns”", "‘interns’", "„interns“", "interns”"},
		NoNegations:                      {"!interns", "!=interns", "not interns", "NOT(interns)", "except:interns"},
		Leftover:                         {"${GROUP}", "{{ .Values.group }}", "<no value>", "null", "1e+06"},
	})
}

func TestSeveralValuesInOneStringAreNoticed(t *testing.T) {
	wantAdvice(t, List, map[string][]string{
		"": {
			"contractors", "Domain Admins", "auth0|42", "[admins]", "[EU] Sales [old]", "CN=a, OU=b,DC=c", `CN=Doe\, Jo,OU=b`, `CN="Doe, Jo",OU=b`,
			"*,ou=b,dc=c", "cn=*,ou=b,*", "cn=a+uid=b,dc=c",
		},
		"its own value": {"contractors, interns", "contractors,interns", "a;b", `["a"]`, "[a b]", "CN=a,DC=c;CN=b,DC=c", "CN=a, interns"},
	})
}
