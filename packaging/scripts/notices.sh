#!/bin/sh
# Prints the licenses of the modules in the program, for all systems that it is released
# for. Run it from the root of the repository.
set -eu
go=${GO:-go}

# licenses TITLE PATH prints the license and notice files at the path.
licenses() {
	files=$(find "$2" -type f \( -iname 'licen[cs]e*' -o -iname 'notice*' \) ! -name '*.go' | sort)
	[ -n "$files" ] || { echo "$1 has no license file in $2" >&2; exit 1; }
	printf '\n--------------------------------------------------------------------------------\n%s\n' "$1"
	for file in $files; do
		echo
		cat "$file"
	done
}

modules=$(for os in linux darwin windows; do
	CGO_ENABLED=0 GOOS=$os "$go" list -deps \
		-f '{{with .Module}}{{if and (not .Main) (ne .Path "jeton/client")}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}' ./cmd/jeton
done)
echo "Jeton contains the Go standard library and the modules below, under these licenses.
The source code of a module is at https://proxy.golang.org/MODULE/@v/VERSION.zip."
licenses "Go standard library" "$("$go" env GOROOT)/LICENSE"
echo "$modules" | sort -u | while read -r module version dir; do
	licenses "$module $version" "$dir"
done
