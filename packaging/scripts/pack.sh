#!/bin/sh
# Runs GNU tar without the times, owners and file order of this machine, so that archives are reproducible:
# pack.sh TIME OWNER ARGUMENT…
set -eu
mtime=$1 owner=$2
shift 2
exec tar --format ustar --sort name --mtime "$mtime" --mode u=rwX,go=rX,a-s --numeric-owner --owner "$owner" --group "$owner" "$@"
