#!/bin/sh
# Builds the container image: image.sh ENGINE IMAGE [VERSION], from the root of
# the repository.
set -eu
engine=$1 image=$2 version=${3:-}

if ! answer=$("$engine" info 2>&1); then
	echo "No image was made: $engine does not answer. Start the engine, or name another with ENGINE=podman." >&2
	echo "$answer" | tail -n 1 >&2
	exit 1
fi

commit=$(sh packaging/scripts/version.sh commit 2>/dev/null) || true # a source archive has no commit
# The context is in the checkout, because an engine in a sandbox may not see /tmp.
mkdir -p bin
context=$(mktemp -d bin/image.XXXXXX)
trap 'rm -rf "$context"' EXIT
trap 'exit 1' HUP INT TERM
mkdir -p "$context/empty" "$context/doc"
CGO_ENABLED=0 GOOS=linux "${GO:-go}" build -trimpath -ldflags "-X main.version=$version -X main.commit=$commit" -o "$context/jeton" ./cmd/jeton
chmod 0755 "$context/jeton"
sh packaging/scripts/links.sh "$context/links"
cp LICENSE "$context/doc"
sh packaging/scripts/notices.sh >"$context/doc/NOTICES"
"$engine" build -f packaging/image/Dockerfile -t "$image" "$context"
