#!/bin/sh
# Installs bin/jeton: install.sh DESTDIR PREFIX, from the root of the repository.
set -eu
destdir=$1 prefix=${2%/} go=${GO:-go}

fail() { echo "Nothing was installed: $1" >&2; exit 1; }

# shellcheck disable=SC2088 # not every shell expands the ~ in PREFIX=~/.local
case $prefix in
"~" | "~/"*) prefix=$HOME${prefix#"~"} ;;
[!/]*) [ -n "$destdir" ] && prefix=/$prefix || prefix=$PWD/$prefix ;;
esac
root=$destdir$prefix
if ! { mkdir -p -m 0755 "$root/bin" && [ -w "$root/bin" ]; } 2>/dev/null; then
	[ "$(id -u)" = 0 ] || fail "you cannot write to $root/bin. Run this as root, or run: make install PREFIX=~/.local"
	fail "even root cannot write to $root/bin. Name a different directory, as in: make install PREFIX=/opt/jeton"
fi

# A program that is up to date is not built again, so that `make build && sudo make install`
# needs no Go for root and leaves no files of root in the checkout.
# .git/logs/HEAD changes with the commit, which the program reports.
if [ ! -e bin/jeton ] || [ -n "$(find . .git/logs/HEAD -path ./bin -prune -o -path ./.git -prune -o -type f -newer bin/jeton -print 2>/dev/null)" ]; then
	if command -v "$go" >/dev/null 2>&1; then
		"${MAKE:-make}" --no-print-directory build
	elif [ -e bin/jeton ]; then
		echo "Files have changed since bin/jeton was built. It is installed as it is, because Go is not in the PATH." >&2
	else
		fail "Go is not in the PATH. Run make build as a user who has Go, then this command again."
	fi
fi

umask 022
install bin/jeton "$root/bin/jeton"
echo "installed $root/bin/jeton"

# systemd exists only on Linux, and looks for units only below these prefixes. A packager's DESTDIR may be for
# a different system.
left_out=
if [ -z "$destdir" ] && [ "$(uname -s)" != Linux ]; then
	left_out="No service was installed, because Jeton has one only for systemd on Linux."
elif { [ "$prefix" != /usr ] && [ "$prefix" != /usr/local ]; } || { [ -z "$destdir" ] && [ "$(id -u)" != 0 ]; }; then
	left_out="The systemd service was left out: it needs root, and the PREFIX /usr or /usr/local."
fi
if [ -n "$left_out" ]; then
	echo "$left_out"
	[ -n "$destdir" ] || case :$PATH: in
	*:"$root/bin":*) ;;
	*) echo "Add $root/bin to your PATH." ;;
	esac
	exit 0
fi
mkdir -p "$root/lib/systemd/system" "$root/lib/systemd/system-generators" "$root/lib/sysusers.d" "$root/lib/tmpfiles.d"
for unit in jeton.service jeton-guard@.service jeton-proxy@.service jeton-renew@.service jeton-renew@.timer; do
	sed "/^ExecStart=/s|/usr/bin/jeton|$prefix/bin/jeton|" "packaging/systemd/$unit" >"$root/lib/systemd/system/$unit"
done
install packaging/systemd/jeton-users "$root/lib/systemd/system-generators/jeton-users"
install -m 0644 packaging/systemd/jeton.sysusers "$root/lib/sysusers.d/jeton.conf"
install -m 0644 packaging/systemd/jeton.tmpfiles "$root/lib/tmpfiles.d/jeton.conf"
[ -n "$destdir" ] || sh packaging/scripts/postinstall.sh
echo "installed $root/lib/systemd/system/jeton.service; docs/start/install.md shows how to start it"
