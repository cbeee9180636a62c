package main

import (
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestEveryCommandThatReadsJSONNamesACommentOrAFence(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := operator{t: t}.at(nodetest.Start(t, 1).Nodes[0])
		for file, want := range map[string]string{
			"// ours\n{}":                   "has a comment",
			"{\n/* ours */\n\"roles\": {}}": "has a comment",
			"{\"roles\": {\"r\": {\"run_as\": [\"a\", // ours\n\"b\"]}}}": "has a comment", // valid YAML, with a different meaning
			"```json\n{}\n```": "is a Markdown code fence",
		} {
			for _, command := range [][]string{
				{"apply", "-f"}, {"role", "create", "r", "--file"}, {"issuer", "create", "ci", "--preset", "github", "--jwks-file"},
			} {
				o.run(append(command, savedAs(t, file))...).expect(t, exitFailed, "", want)
			}
		}
		for _, role := range []string{`{"run_as": ["a", /*our user*/ "b"]}`, `{"cluster": ["monitor",], "run_as": ["a", // ours` + "\n" + `"b"]}`} {
			o.run("apply", "-f", savedAs(t, `{"roles": {"r": `+role+`}}`)).expect(t, exitFailed, "", "has a comment")
		}
		o.must("apply", "-f", savedAs(t, `{"services": {"shop/z": {"public": [/* # all`+"\n, /*/a/*]}}}"))
		o.run("apply", "-f", savedAs(t, "roles:\n  // ours\n  r: {}\n")).expect(t, exitFailed, "", "begins with //")
	})
}
