#!/bin/sh
# Boots systemd as the first process of new namespaces, and runs a story as a service:
# systemd.sh DIRECTORY. The directory has the files jeton and story, and gets output and passed.
# The root is an overlay in memory, and the kernel's settings are read-only.
set -eu
[ $$ = 1 ] || { echo "this boots systemd: run make install-test instead" >&2; exit 1; }
shared=$1 root=$1/layers/root

mkdir "$shared/layers"
mount -t tmpfs tmpfs "$shared/layers"
mkdir "$root" "$shared/layers/upper" "$shared/layers/work"
(cd "$shared/layers" && mount -t overlay -o lowerdir=/,upperdir=upper,workdir=work overlay root)
mkdir -p "$root/story" "$root/source/bin"
mount --bind "$shared" "$root/story"
cp -R ../../packaging "$root/source"
cp "$shared/jeton" "$root/source/bin"
cd "$root"

mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
for directory in dev run tmp; do mount -t tmpfs -o mode=0755 tmpfs $directory; done
chmod 1777 tmp
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
ln -s pts/ptmx dev/ptmx

# None of this machine's services start.
rm -rf etc/systemd/system/* usr/lib/systemd/system/*.wants usr/lib/systemd/system-generators/* usr/local/lib/systemd \
	etc/fstab etc/jeton* var/lib/jeton* var/lib/private usr/local/bin/jeton
cat >etc/systemd/system/story.service <<UNIT
[Unit]
Wants=systemd-journald.service
After=systemd-journald.service
SuccessAction=exit-force
FailureAction=exit-force
[Service]
Type=oneshot
ExecStart=/bin/sh -eux /story/story
ExecStart=/bin/touch /story/passed
ExecStopPost=-/bin/journalctl --no-pager --lines 60
StandardOutput=append:/story/output
UNIT
mkdir -p etc/systemd/journald.conf.d
printf '[Journal]\nReadKMsg=no\nAudit=\n' >etc/systemd/journald.conf.d/story.conf

mkdir old
pivot_root . old
umount -l /old
mount --make-rshared / # as on a real machine; otherwise LoadCredential= delivers nothing
exec env -i container=jeton-test setpriv --bounding-set -sys_module,-sys_time,-sys_rawio,-sys_boot,-syslog,-audit_control \
	/usr/lib/systemd/systemd --unit story.service
