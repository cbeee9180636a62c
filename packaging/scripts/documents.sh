#!/bin/sh
# Copies the documents, and the files that they refer to, for archives and packages:
# documents.sh DIRECTORY, from the root of the repository. They keep their paths, so that
# links work.
set -eu
out=$1

# Only files that git knows, because the examples save tokens beside themselves.
files=$(git -c core.quotePath=false ls-files -- LICENSE README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md docker-compose.yml \
	docs ':!docs/docs.go' examples packaging/gitleaks packaging/helm packaging/kubernetes packaging/systemd packaging/jeton.yml packaging/jeton.default)
mkdir -p "$out"
echo "$files" | while read -r file; do [ ! -e "$file" ] || echo "$file"; done | tar -c -f "$out.tar" -T -
tar -x -f "$out.tar" -C "$out"
rm "$out.tar"
chmod -R u+w,go=rX "$out"
