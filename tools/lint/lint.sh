#!/bin/sh
# Runs golangci-lint on the lines that are new since the commit $1, in all modules. It loads only
# packages that have changed, because the dependencies of some others take minutes to analyse.
set -eu
since=$1 go=${GO:-go} root=$PWD
linter=$("$go" -C tools/lint tool -n golangci-lint)

changed=$(git diff --name-only --diff-filter=d "$since" -- '*.go' && git ls-files --others --exclude-standard '*.go')
status=0
# The types of Envoy, Kubernetes' gateways and CoreDNS take minutes to compile. `make gateways` vets
# the first two modules, and the third has only a list of imports. `make signin` vets its module,
# which has a whole OpenID Connect provider.
for module in $(git ls-files --cached --others --exclude-standard 'go.mod' '*/go.mod' | grep -v -e gateways/envoy -e gateways/kubernetes -e kubernetes/programs -e test/signin); do
	cd "$root/$(dirname "$module")"
	packages=
	for directory in $("$go" list -e -find -f '{{.Dir}}' ./... 2>/dev/null | sed "s|^$root/*||"); do
		if echo "$changed" | grep -q "^$directory/[^/]*\$"; then
			packages="$packages $root/$directory"
		fi
	done
	[ -n "$packages" ] || continue
	echo "lint $(dirname "$module")"
	# shellcheck disable=SC2086 # a list
	"$linter" run --config "$root/.golangci.yml" --allow-parallel-runners --new-from-rev "$since" $packages || status=1
done
exit $status
