package cli_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestEveryCommandThatReadsJSONNamesACommentOrAFence(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.OperatorAt(t, nodetest.Start(t, 1).Nodes[0])
		for file, want := range map[string]string{
			"// ours\n{}":                   "has a comment",
			"{\n/* ours */\n\"roles\": {}}": "has a comment",
			"{\"roles\": {\"r\": {\"run_as\": [\"a\", // ours\n\"b\"]}}}": "has a comment", // valid YAML, with a different meaning
			"```json\n{}\n```": "is a Markdown code fence",
		} {
			for _, command := range [][]string{
				{"apply", "-f"}, {"role", "create", "r", "--file"}, {"issuer", "create", "ci", "--preset", "github", "--jwks-file"},
			} {
				o.Jeton(append(command, testkit.TempFile(t, file))...).Expect(t, exit.Failed, "", want)
			}
		}
		for _, role := range []string{`{"run_as": ["a", /*our user*/ "b"]}`, `{"cluster": ["monitor",], "run_as": ["a", // ours` + "\n" + `"b"]}`} {
			o.Jeton("apply", "-f", testkit.TempFile(t, `{"roles": {"r": `+role+`}}`)).Expect(t, exit.Failed, "", "has a comment")
		}
		o.Must("apply", "-f", testkit.TempFile(t, `{"services": {"shop/z": {"public": [/*/b # all`+"\n, /*/a/*]}}}"))
		o.Jeton("apply", "-f", testkit.TempFile(t, "roles:\n  // ours\n  r: {}\n")).Expect(t, exit.Failed, "", "begins with //")
	})
}
