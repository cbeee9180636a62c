#!/bin/sh
# Builds the program of the release $1 into bin/releases/$1, and the command herd with that release's client.
set -eu
export CGO_ENABLED=0
out=$PWD/bin/releases/$1
rm -rf "$out/source"
mkdir -p "$out/source/herd"
git archive "$1" | tar -x -C "$out/source"
cp test/load/herd/*.go "$out/source/herd"
"${GO:-go}" -C "$out/source" build -trimpath -buildvcs=false -o "$out/" ./cmd/jeton ./herd
rm -r "$out/source"
