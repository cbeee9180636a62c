#!/bin/sh
# Saves the images of the tests in bin/kubernetes/images.tar, and leaves none in Docker:
# images.sh RELEASE, from the root of the repository. Nothing is pulled. The manifests of that
# release go to bin/kubernetes/release, and its chart to bin/kubernetes/release-chart. Without
# RELEASE, only the tests of its upgrade cannot run.
set -eu
for program in docker nginx curl busybox; do
	command -v $program >/dev/null || { echo "No images were made: $program is not installed." >&2; exit 1; }
done
images="${1:+jeton-test:release} jeton-test:current jeton-test:next jeton-test:0.0.0-packaged jeton-test:orders jeton-test:busybox jeton-test-tools:latest"
work=$(mktemp -d)
# shellcheck disable=SC2064,SC2086 # expanded now, and split into words
trap "rm -rf '$work'; docker image rm $images >/dev/null 2>&1 || true" EXIT

# An upgrade from current to next replaces every pod.
sh packaging/scripts/image.sh docker jeton-test:current current >/dev/null
docker tag jeton-test:current jeton-test:next
# A packaged chart names the image by its own version.
docker tag jeton-test:current jeton-test:0.0.0-packaged

if [ -n "${1:-}" ]; then
	mkdir "$work/release"
	git archive "$1" | tar -x -C "$work/release"
	(cd "$work/release" && sh packaging/scripts/image.sh docker jeton-test:release release >/dev/null)
	rm -rf bin/kubernetes/release bin/kubernetes/release-chart
	cp -r "$work/release/packaging/helm/jeton" bin/kubernetes/release-chart
	cp -r "$work/release/packaging/kubernetes" bin/kubernetes/release
fi

# The service behind a guard.
mkdir "$work/orders"
(cd test && CGO_ENABLED=0 "${GO:-go}" build -trimpath -o "$work/orders/orders" ./kubernetes/orders)
tar -c -C "$work/orders" . | docker import --change 'ENTRYPOINT ["/orders"]' --change 'USER 65534' - jeton-test:orders >/dev/null

# The sidecar that ships the audit log. A static BusyBox has no libraries.
mkdir -p "$work/busybox/bin"
cp "$(command -v busybox)" "$work/busybox/bin"
for library in $(ldd "$work/busybox/bin/busybox" 2>/dev/null | grep -o '[[:space:]]/[^ ]*'); do
	cp --dereference --parents "$library" "$work/busybox"
done
for program in sh tail sleep find; do ln -s busybox "$work/busybox/bin/$program"; done
tar -c -C "$work/busybox" . | docker import --change 'ENV PATH=/bin' - jeton-test:busybox >/dev/null

# This machine's nginx and curl, with their libraries. The image is also each pod's sandbox.
tools=$(for program in nginx curl sh cat sleep; do command -v $program; done)
# shellcheck disable=SC2086
libraries=$(ldd $tools | grep -o '[[:space:]]/[^ ]*' | sort -u)
mkdir -p "$work/tools/tmp" "$work/tools/var/lib/nginx"
chmod 1777 "$work/tools/tmp" "$work/tools/var/lib/nginx"
# shellcheck disable=SC2086
cp --dereference --parents $tools $libraries "$work/tools"
tar -c -C "$work/tools" . | docker import --change 'ENTRYPOINT ["sleep", "infinity"]' --change 'USER 65534' \
	--change 'ENV PATH=/usr/sbin:/usr/bin:/bin' - jeton-test-tools:latest >/dev/null

# shellcheck disable=SC2086
docker save --output bin/kubernetes/images.tar $images
