#!/bin/sh
# Runs after an installation and after an upgrade. It does not restart a running
# node: the nodes of a cluster must be restarted one by one.
set -e
if command -v systemd-sysusers >/dev/null 2>&1; then
	systemd-sysusers jeton.conf
	systemd-tmpfiles --create jeton.conf
fi
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload
	# In earlier releases, all guards shared the user jeton-guard. Those that still run as it are
	# restarted, because `systemctl reload` would fail, and give their files to the new user.
	systemctl list-units --plain --no-legend --full --state running 'jeton-guard@*.service' | while read -r unit _; do
		if [ "$(systemctl show -p User --value "$unit")" != jeton-guard ] &&
			grep -qszx USER=jeton-guard "/proc/$(systemctl show -p MainPID --value "$unit")/environ"; then
			echo "restarting $unit, which now has its own user"
			systemctl try-restart "$unit" || true # systemctl has said why, and the others still need it
		fi
	done
fi
