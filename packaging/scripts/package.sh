#!/bin/sh
# Builds everything that a release has into bin/dist, without publishing it:
# package.sh [OS/ARCH], from the root of the repository.
set -eu
platform=${1:-} go=${GO:-go}
umask 022

fail() { echo "No packages were made: $1" >&2; exit 1; }

[ -z "$platform" ] || "$go" tool dist list | grep -qxF -e "$platform" ||
	fail "Go does not know the platform $platform. Name one like this: make package PLATFORM=linux/amd64"
git ls-files --error-unmatch go.mod >/dev/null || fail "they take their files, version and dates from git. Run this in a clone."
[ -z "${RELEASE_GO:-}" ] || GOTOOLCHAIN=$RELEASE_GO "$go" version ||
	fail "$RELEASE_GO is not available. To build with the Go of this machine, run: make package RELEASE_GO=local"

# goreleaser looks for Go and for the program that writes SBOMs in the PATH.
echo "building the tools of tools/release/go.mod; the first time, this takes several minutes"
goreleaser=$("$go" -C tools/release tool -n goreleaser)
sbom=$("$go" -C tools/release tool -n cyclonedx-gomod)
PATH=$(dirname "$sbom"):$("$go" env GOROOT)/bin:$PATH

# Without a remote, goreleaser ignores the commit, and calls every version 0.0.0-none.
git ls-remote --get-url >/dev/null 2>&1 ||
	export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=remote.origin.url GIT_CONFIG_VALUE_0="$PWD"

# `goreleaser release` has no flag for one platform.
sed "${platform:+s|targets: .*|targets: [${platform%/*}_${platform#*/}]|}" .goreleaser.yaml |
	"$goreleaser" release --config - --snapshot --clean --skip=publish
ls bin/dist/jeton[_-]*[0-9].*
