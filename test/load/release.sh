#!/bin/sh
# Builds the program of each release into bin/releases/COMMIT, and the command herd with that release's client.
set -eu
export CGO_ENABLED=0
for commit; do
	out=$PWD/bin/releases/$commit
	rm -rf "$out/source"
	mkdir -p "$out/source/herd"
	git archive "$commit" | tar -x -C "$out/source"
	cp test/load/herd/*.go "$out/source/herd"
	rm "$out/source/herd/autotls.go"
	"${GO:-go}" -C "$out/source" build -trimpath -buildvcs=false -o "$out/" ./cmd/jeton ./herd
	rm -r "$out/source"
done
