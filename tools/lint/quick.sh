#!/bin/sh
# Lints and tests what differs from the commit $1, committed or not. Without $1, that is the commit
# at which this branch left main.
set -eu
go=${GO:-go} root=$PWD
since=${1:-$(git merge-base HEAD origin/main 2>/dev/null || git merge-base HEAD main 2>/dev/null || echo HEAD)}

changed=$(git -c core.quotePath=false diff --name-only --no-renames "$since" -- && git -c core.quotePath=false ls-files --others --exclude-standard)
if [ -z "$changed" ]; then
	echo "Nothing differs from $since. To check the last commit, run: make quick SINCE=HEAD~1"
	exit
fi
touched=$(echo "$changed" | "$go" -C tools/lint run ./touched "$root")

status=0
sh tools/lint/lint.sh "$since" || status=1
while read -r module packages; do
	echo "test $module: $packages"
	# As in `make check`. Go's cache does not see the files that a test reads outside of its module.
	case $module in
	. | client) flags= ;;
	test) flags='-count 1 -short' ;;
	*) flags='-count 1' ;;
	esac
	# shellcheck disable=SC2086 # lists
	"$go" -C "$module" test -vet=off -timeout "${TIMEOUT:-15m}" $flags $packages </dev/null || status=1
done <<EOF
$touched
EOF
exit $status
