#!/bin/sh
# For an upgrade, deb passes "upgrade" and rpm passes 1. The node then keeps running.
set -e
case "${1:-}" in
upgrade | failed-upgrade | 1) exit 0 ;;
esac
if [ -d /run/systemd/system ]; then
	systemctl disable --now jeton.service
	systemctl stop 'jeton-guard@*.service' 'jeton-proxy@*.service' 'jeton-renew@*.timer'
	systemctl disable jeton-guard@.service jeton-proxy@.service jeton-renew@.timer
fi
