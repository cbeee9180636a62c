#!/bin/sh
# Builds a whole release into bin/release, and signs it if there is a key:
# release.sh [KEY], from the root of the repository. publish.sh pushes its images.
set -eu
key=${1:-} out=bin/release
umask 022
export LC_ALL=C TZ=UTC

fail() { echo "No release was made: $1" >&2; exit 1; }
sign() { ssh-keygen -q -Y sign -n jeton-release -f "$key" "$1"; }
pack() { sh packaging/scripts/pack.sh "$created" "$@"; }

# image ARCH prints the image of packaging/image/Dockerfile in the format of `docker save`. It uses
# no container engine, because engines put times and random ids into an image.
image() {
	dir=$work/$1 root=$work/$1/root
	mkdir -p "$root/usr/share/doc/jeton" "$root/etc" "$root/run" "$root/var/lib"
	sh packaging/scripts/links.sh "$root/usr/bin"
	cp bin/dist/jeton_linux_"$1"*/jeton "$root/usr/bin"
	cp LICENSE bin/package/NOTICES "$root/usr/share/doc/jeton"
	pack 0 --create -f "$dir/layer.tar" -C "$root" etc run usr var
	mkdir -p "$root/etc/jeton" "$root/run/jeton" "$root/tmp" "$root/var/lib/jeton/config"
	pack 65532 --append -f "$dir/layer.tar" -C "$root" etc/jeton run/jeton tmp var/lib/jeton

	layer=$(sha256sum <"$dir/layer.tar" | cut -d ' ' -f 1)
	sed "s/@ARCH@/$1/; s/@CREATED@/$created/; s/@VERSION@/$version/; s/@COMMIT@/$commit/; s/@LAYER@/$layer/" \
		packaging/image/config.json >"$dir/config.json"
	printf '[{"Config": "config.json", "Layers": ["layer.tar"], "RepoTags": ["%s"]}]\n' "${REPOSITORY:-jeton}:$version" >"$dir/manifest.json"
	pack 0 --create -f - -C "$dir" manifest.json config.json layer.tar
}

tar --version | grep -q 'GNU tar' || fail "it needs GNU tar. Run this on Linux."
# shellcheck disable=SC2088 # not every shell expands the ~ in KEY=~/release.key
case $key in "~/"*) key=$HOME${key#"~"} ;; esac
# A wrong key should not cost a whole build.
[ -z "$key" ] || sign - </dev/null >/dev/null || fail "$key cannot sign. Set KEY to the file of a private SSH key."

sh packaging/scripts/package.sh
version=$(sh packaging/scripts/version.sh)
commit=$(sh packaging/scripts/version.sh commit)
created=$(git log -1 --format=%cd --date=format-local:%Y-%m-%dT%H:%M:%SZ)
checksums=jeton_${version}_checksums.txt

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/release"
while read -r _ file; do
	cp "bin/dist/$file" "$work/release"
done <"bin/dist/$checksums"
for arch in amd64 arm64; do
	image $arch >"$work/release/jeton_${version}_linux_$arch.image.tar"
done
pack 0 --create --gzip -f "$work/release/jeton-$version.tgz" -C bin/package/doc/packaging/helm jeton

(cd "$work/release" && sha256sum -- *) >"$work/$checksums"
mv "$work/$checksums" "$work/release"
[ -z "$key" ] || sign "$work/release/$checksums"
rm -rf $out
mv "$work/release" $out
printf '\nThe release is in %s:\n' $out
ls -1 $out
[ -n "$key" ] || echo "The checksums are not signed. To sign them, run: make release KEY=FILE"
