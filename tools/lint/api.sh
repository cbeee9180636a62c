#!/bin/sh
# Fails if a Go name that the manual of the commit $1 shows was removed or changed: all of jeton/client
# and node/settings, and Start, Options and Node of node.
set -eu
since=$1 go=${GO:-go}
apidiff=$("$go" -C tools/lint tool -n apidiff)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# node/settings has types from two packages that have moved since 0.9.0. No program of the manual imports them.
# Remove this with the next release.
without_moves() {
	awk '{
		change = $0
		gsub(/jeton\/security\/token/, "jeton/model/token", change)
		gsub(/jeton\/internal\/oidc/, "jeton/auth/oidc", change)
		if (sub(/^[^:]*: changed from /, "", change) && split(change, types, " to ") == 2 && types[1] == types[2]) next
		print
	}'
}

# Go's build cache knows a package by its directory, so a release that stays in one place is compiled once.
released=${XDG_CACHE_HOME:-$HOME/.cache}/jeton/sources/$(git rev-parse --verify "$since^{commit}")
if [ ! -d "$released" ]; then
	partial=$released.$$ # another run must never find half of it
	trap 'rm -rf "$work" "$partial"' EXIT
	mkdir -p "$partial"
	git archive --output "$work/source.tar" "$since"
	tar -xf "$work/source.tar" -C "$partial"
	[ -d "$released" ] || mv "$partial" "$released"
fi
for directory in . client; do
	module=$("$go" -C "$directory" list -m)
	(cd "$released/$directory" && "$apidiff" -m -w "$work/released.api" "$module")
	(cd "$directory" && "$apidiff" -m -incompatible "$work/released.api" "$module") >"$work/changes" 2>"$work/log" || { cat "$work/log"; exit 1; }
	without_moves <"$work/changes" | sed "s|^|$module |" >>"$work/report"
done

# The packages below client/ are exported only for the server.
if grep -v -e '^jeton/client - \./' -e '^jeton/client - package jeton/client/' "$work/report" |
	grep -E '^jeton/client |^jeton - .*(node/settings|\./node\.(\(\*)?(Start|Options|Node)\b)'; then
	echo "These changes break programs that were written for $since. Keep the old names; see Two promises in CONTRIBUTING.md."
	exit 1
fi
echo "every Go name that the manual of $since shows is unchanged"
