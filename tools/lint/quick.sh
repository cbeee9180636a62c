#!/bin/sh
# Lints and tests what differs from the commit $1, committed or not. Without $1, that is the commit
# at which this branch left main. If all of that passes, it repeats the new and changed tests, each
# up to $REPEAT times, for about $REPEATTIME seconds in all.
set -eu
go=${GO:-go} root=$PWD
since=${1:-$(git merge-base HEAD origin/main 2>/dev/null || git merge-base HEAD main 2>/dev/null || echo HEAD)}

changed=$(git -c core.quotePath=false diff --name-only --no-renames "$since" -- && git -c core.quotePath=false ls-files --others --exclude-standard)
if [ -z "$changed" ]; then
	echo "Nothing differs from $since. To check the last commit, run: make quick SINCE=HEAD~1"
	exit
fi
touched=$(echo "$changed" | "$go" -C tools/lint run ./touched "$root")

# go_test runs `go test` in the module $1, as `make check` does.
go_test() {
	# Go's cache does not see the files that a test reads outside of its module.
	case $1 in
	. | client) flags= ;;
	test) flags='-count 1 -short' ;;
	*) flags='-count 1' ;;
	esac
	directory=$1
	shift
	# shellcheck disable=SC2086 # a list
	"$go" -C "$directory" test -vet=off -timeout "${TIMEOUT:-15m}" $flags "$@" </dev/null
}

status=0
sh tools/lint/lint.sh "$since" || status=1
while read -r module packages; do
	echo "test $module: $packages"
	# shellcheck disable=SC2086 # a list
	go_test "$module" $packages || status=1
done <<EOF
$touched
EOF
[ $status = 0 ] || exit $status

tests=$(echo "$changed" | "$go" -C tools/lint run ./touched "$root" "$since")
[ -n "$tests" ] || exit 0
most=${REPEAT:-30} deadline=$(($(date +%s) + ${REPEATTIME:-120})) left=$(echo "$tests" | wc -l)
while read -r module package pattern; do
	# Each package gets an equal share of the remaining time. One run shows how many more fit into it.
	now=$(date +%s)
	end=$((now + (deadline - now) / left)) left=$((left - 1)) runs=0 count=$((now < deadline && most > 0))
	while [ $count -gt 0 ]; do
		start=$now
		if ! output=$(go_test "$module" "$package" -run "$pattern" -count $count -failfast 2>&1); then
			printf '%s\n' "$output"
			echo "A test passed once, but failed when it was repeated. To see it again, run:"
			echo "  go -C $module test $package -run '$pattern' -count $most -failfast"
			exit 1
		fi
		now=$(date +%s) runs=$((runs + count))
		count=$(((end - now) * count / (now - start + 1)))
		[ $count -le $((most - runs)) ] || count=$((most - runs))
	done
	echo "repeat $module $package: $runs of $most runs (new or changed tests: $(echo "$pattern" | tr '|' '\n' | grep -c .))"
done <<EOF
$tests
EOF
