#!/bin/sh
# Pushes the images of bin/release under one tag, to the repository that the release's chart
# names. Run it from the root of the repository. It builds nothing.
set -eu

fail() { echo "The image was not published: $1" >&2; exit 1; }

cd bin/release 2>/dev/null || fail "there is no release. Run: make release REPOSITORY=registry.example/jeton"
sha256sum --check --quiet jeton_*_checksums.txt || fail "bin/release has changed since it was built. Run make release again."
repository=$(tar -x -z -O -f jeton-*.tgz jeton/values.yaml | sed -n 's/^  repository: //p')
version=$(tar -x -z -O -f jeton-*.tgz jeton/Chart.yaml | sed -n 's/^appVersion: //p')
[ "${REPOSITORY:-$repository}" = "$repository" ] ||
	fail "the release was built for $repository. Run: make release REPOSITORY=$REPOSITORY"
# Without a host, the image would go to Docker Hub.
echo "$repository" | grep -qE '^[^/]*[.:][^/]*/' ||
	fail "the release names no registry. Run: make release REPOSITORY=registry.example/jeton"

crane=$("${GO:-go}" -C ../../tools/release tool -n crane)
digests=
set --
for image in *.image.tar; do
	digest=$("$crane" digest --tarball "$image")
	digests="$digests $digest"
	# A push by digest leaves no tag for a single architecture.
	"$crane" push "$image" "$repository@$digest" >/dev/null || fail "$repository did not take it. Check the address, and run docker login."
	set -- "$@" --manifest "$repository@$digest"
done

# Only "not found" shows that the tag is new. The lookup follows the pushes, because a registry
# may answer "denied" for a repository that does not exist yet.
if response=$("$crane" manifest "$repository:$version" 2>&1); then
	for digest in $digests; do
		echo "$response" | grep -qF "$digest" || fail "$repository:$version is a different image already. Release a new version."
	done
elif ! echo "$response" | grep -qE "/manifests/$version: (MANIFEST_UNKNOWN|NOT_FOUND|unexpected status code 404)"; then
	fail "cannot find out whether $repository:$version exists. Check the registry and your login, and try again.
$response"
fi
"$crane" index append --docker-empty-base "$@" --tag "$repository:$version" >/dev/null
echo "published $repository:$version"
