#!/bin/sh
# Runs the steps $1 one after another, until one fails. A step is a target, or several that are joined
# by + and run together. The other arguments are variables for make. At the end it prints the skipped
# tests and the time of each step.
set -eu
go=${GO:-go} make=${MAKE:-make} steps=$1
shift

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
"$go" -C tools/lint build -buildvcs=false -o "$work/report" ./report
: >"$work/skips"

# took prints the time since $1 beside the text $2.
took() {
	seconds=$(($(date +%s) - $1))
	printf '%3d:%02d  %s\n' $((seconds / 60)) $((seconds % 60)) "$2"
}

began=$(date +%s) failed='' times=''
for step in $steps; do
	if [ -n "$failed" ]; then
		line="     -  $step (not run)"
	else
		case $step in
		*+*) targets="-j $(echo "$step" | tr + ' ')" ;;
		*) targets=$step ;;
		esac
		printf '\n==> make %s\n' "$targets"
		start=$(date +%s)
		# shellcheck disable=SC2086 # a list
		"$make" --no-print-directory $targets "$@" REPORT="'$work/report' run '$work/skips'" || failed="make $targets"
		line=$(took "$start" "$step${failed:+ FAILED}")
		echo "$line"
	fi
	times="$times$line
"
done

echo
# shellcheck disable=SC2086 # a list
"$work/report" skips "$work/skips" tools/lint/skips.txt ${INSTALLED:-} || failed=${failed:-the list of skipped tests}
printf '\n%s' "$times"
took "$began" "in total"
if [ -n "$failed" ]; then
	echo "The check failed at $failed."
	exit 1
fi
