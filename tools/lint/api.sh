#!/bin/sh
# Fails if a name that the commit $1 exported outside of internal/ was removed or changed.
set -eu
since=$1 go=${GO:-go}
apidiff=$("$go" -C tools/lint tool -n apidiff)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

git archive --output "$work/source.tar" "$since"
(cd "$work" && tar -xf source.tar && "$apidiff" -m -w released.api jeton)
"$apidiff" -m -incompatible "$work/released.api" jeton >"$work/report" 2>"$work/log" || { cat "$work/log"; exit 1; }

# The highest feature level is a constant that is meant to grow.
if grep -v -e '^- \./fsm\.Level: value changed' -e '^- \./node\.FeatureLevel: value changed' "$work/report"; then
	echo "These changes break programs that were written for $since. Keep the old names, and add new ones beside them."
	exit 1
fi
echo "every name that $since exported is unchanged"
