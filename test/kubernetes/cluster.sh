#!/bin/sh
# Runs a command beside a Kubernetes cluster of one node: cluster.sh COMMAND [ARGUMENT...]
#
# The cluster has its own network, mount, PID and cgroup namespaces, and no route out of them.
# It is gone when the command exits. Only its logs stay, in bin/kubernetes/logs.
set -eu
here=$(cd "$(dirname "$0")" && pwd)

missing() {
	echo "Kubernetes was NOT started: $1" >&2
	exit 1
}
[ "$(id -u)" -eq 0 ] || missing "it needs root"
for program in containerd ctr runc ip nft openssl unshare; do
	command -v $program >/dev/null || missing "$program is not installed"
done

# The containers' cgroups would outlive the namespaces, so they are made below ones that this
# script removes. Version 2 delegates controllers only below a cgroup without processes.
if [ -f /sys/fs/cgroup/cgroup.controllers ]; then
	cgroups=/sys/fs/cgroup/jeton-kubernetes-$$
else
	cgroups=$(sed -n "s|^[1-9][0-9]*:\(name=\)\{0,1\}\([^:]*\):\(.*\)|/sys/fs/cgroup/\2\3/jeton-kubernetes-$$|p" /proc/self/cgroup)
fi

# shellcheck disable=SC2086 # the lists are split into words
remove_cgroups() {
	for _ in $(seq 100); do
		find $cgroups -depth -type d -exec rmdir {} + 2>/dev/null || true
		[ -n "$(ls -d $cgroups 2>/dev/null)" ] || return 0
		sleep 0.2 # the last processes are still exiting
	done
	echo "these cgroups could not be removed: $cgroups" >&2
}
trap remove_cgroups EXIT
trap 'exit 130' INT TERM

for cgroup in $cgroups; do
	mkdir "$cgroup"
	for file in cpuset.cpus cpuset.mems; do
		[ ! -f "$cgroup/../$file" ] || cat "$cgroup/../$file" >"$cgroup/$file"
	done
done

# shellcheck disable=SC2016 # the inner shell expands them
CGROUPS=$cgroups sh -ec 'for cgroup in $CGROUPS; do echo $$ >"$cgroup/cgroup.procs"; done; exec "$@"' - \
	unshare --net --mount --uts --ipc --cgroup --pid --fork --kill-child --mount-proc sh "$here/node.sh" "$@"
