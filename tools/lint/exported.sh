#!/bin/sh
# Fails if jeton or jeton/client exports a name that is not in exported.txt. With -update, it
# writes that list instead.
set -eu
go=${GO:-go} list=tools/lint/exported.txt

packages=$("$go" list -export -f '{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}} {{.Export}}{{end}}' ./... jeton/client/...)
names=$(echo "$packages" | "$go" -C tools/lint run ./exported)
if [ "${1:-}" = -update ]; then
	echo "$names" >$list
elif echo "$names" | grep -v -x -F -f $list; then
	echo "These exported names are new, and a release would freeze them for ever. Unexport them, or move them below internal/."
	echo "If other programs need them, run 'make exported UPDATE=1' and commit $list."
	exit 1
fi
echo "$list has all $(echo "$names" | grep -c .) exported names"
