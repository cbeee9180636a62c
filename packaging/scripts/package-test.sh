#!/bin/sh
# Tests the deb and the rpm of `make package` under a running systemd. For each, it
# follows docs/start/install.md in a fresh Debian container: install, upgrade, remove.
# The rpm is installed with Debian's own rpm.
set -eu
engine=${ENGINE:-docker} suite=${SUITE:-bookworm} root=bin/package-test/root
name=jeton-systemd-$$

skip() { echo "the packages were not tested: $1"; exit 0; }
for tool in "$engine" debootstrap; do
	command -v "$tool" >/dev/null 2>&1 || skip "$tool is not installed"
done
"$engine" info >/dev/null 2>&1 || skip "$engine does not answer"
[ "$(id -u)" = 0 ] || skip "debootstrap needs root"
"${MAKE:-make}" package PLATFORM="linux/$("${GO:-go}" env GOARCH)"

# Kept for the next run.
if [ ! -e "$root/made" ]; then
	rm -rf "$root"
	mkdir -p "$root"
	debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,curl,man-db,procps,rpm \
		"$suite" "$root" "${MIRROR:-http://deb.debian.org/debian}" >bin/package-test/debootstrap.log
	touch "$root/made"
fi

trap '"$engine" rm -f -v "$name" >/dev/null 2>&1 || true; "$engine" rmi "$name" >/dev/null 2>&1 || true' EXIT
trap 'exit 1' INT TERM
tar -C "$root" -c . | "$engine" import -c 'CMD ["/sbin/init"]' -c 'ENV container=docker' - "$name" >/dev/null

on() { "$engine" exec "$name" sh -c "$1"; }

# check WHAT COMMAND: the command succeeds in the container within 30 s.
check() {
	for _ in $(seq 60); do
		if out=$(on "$2" 2>&1); then
			echo "  ok    $1"
			return
		fi
		sleep 0.5
	done
	echo "  FAIL  $1: $2"
	echo "$out"
	on 'systemctl status --no-pager -l jeton; journalctl --no-pager -n 40 -u "jeton*"' || true
	exit 1
}

# machine starts a fresh container. If the engine does not allow --privileged, it
# asks only for what systemd needs.
machine() {
	"$engine" rm -f -v "$name" >/dev/null 2>&1 || true
	set -- -d --name "$name" --network none --tmpfs /run --tmpfs /run/lock --tmpfs /tmp "$name"
	"$engine" run --privileged "$@" >/dev/null 2>&1 || {
		"$engine" rm -f -v "$name" >/dev/null 2>&1
		"$engine" run --cap-add SYS_ADMIN --security-opt seccomp=unconfined --security-opt apparmor=unconfined \
			--security-opt systempaths=unconfined --cgroupns=private "$@" >/dev/null
	}
	check "systemd runs" 'case $(systemctl is-system-running) in running | degraded) ;; *) exit 1 ;; esac'
	on 'mount --make-shared /run' # as on a real machine; otherwise LoadCredential= delivers nothing
}

ready='jeton ready --config /etc/jeton'
elastic='curl -fsS -u elastic:$(cat /var/lib/jeton/initial_password) http://127.0.0.1:9200/_security/_authenticate'

admin='export JETON_URL=http://127.0.0.1:9200 JETON_USER=elastic JETON_PASSWORD=$(cat /var/lib/jeton/initial_password)'
guard=jeton-guard@shop-orders delivered=/etc/jeton-guard/shop/orders.token copy=/var/lib/jeton-guard/shop/orders/token
renewal=jeton-renew@etc-shop-web.token
# The node's own /livez stands in for the service.
call='curl -fsS -H "Authorization: Bearer $(cat /etc/shop/web.token)" http://127.0.0.1:8000/livez'

# guard_and_timer follows docs/protect/guards.md and docs/call/tokens.md. Its tokens are due for renewal after 20 s.
guard_and_timer() {
	check "a service and its caller get renewable tokens" "$admin"'; set -e; mkdir -p /etc/jeton-guard/shop /etc/shop
		echo "{accounts: {shop/orders: {}, shop/web: {}}, services: {shop/orders: {allow: {web: {accounts: [shop/web]}}}}}" | jeton apply -f - --yes
		jeton token create shop/orders/guard --expires 40s --renewable --output-file '$delivered'
		jeton token create shop/web/host --expires 40s --renewable --output-file /etc/shop/web.token
		chown nobody /etc/shop/web.token; cp /etc/shop/web.token /root/web.first'
	check "the guard starts" 'printf "JETON_URL=http://127.0.0.1:9200\nGUARD_OPTIONS=--listen 8000 --upstream http://127.0.0.1:9200\n" >/etc/jeton-guard/shop/orders.conf
		systemctl enable --now '$guard
	check "it admits the caller, and no stranger" "$call"' && [ "$(curl -s -o /dev/null -w "%{http_code}" http://127.0.0.1:8000/livez)" = 401 ]'
	check "the timer is enabled" "echo JETON_URL=http://127.0.0.1:9200 >/etc/default/jeton-renew; systemctl enable --now $renewal.timer"
	check "the guard renews its copy of the token" "[ -s $copy ] && ! cmp -s $delivered $copy"
	check "the timer's service renews the caller's" "systemctl start $renewal.service && ! cmp -s /root/web.first /etc/shop/web.token"
	check "the file keeps its owner, and works" '[ "$(stat -c "%a %U" /etc/shop/web.token)" = "600 nobody" ] && '"$call"
	check "a restart keeps the renewed copy" "systemctl restart $guard && sleep 1 && $call && ! cmp -s $delivered $copy"
	check "a new token is delivered" "$admin; rm $delivered; jeton token rotate shop/orders/guard --grace 0 --expires 1d --output-file $delivered"
	check "a restart takes it" "systemctl restart $guard && sleep 1 && cmp -s $delivered $copy && $call"
	check "the guard survives a reload" "pid=\$(systemctl show -p MainPID --value $guard); systemctl reload $guard && sleep 1 && kill -0 \$pid"
}

# try PACKAGE INSTALL REMOVE
try() {
	echo "$1"
	machine
	"$engine" exec -i "$name" sh -c "cat >/root/package" <"$1"
	check "it is installed" "$2"
	check "the user and its directory are there" '[ "$(stat -c "%a %U:%G" /etc/jeton)" = "750 jeton:jeton" ]'
	check "nothing was started" '! systemctl -q is-enabled jeton && ! systemctl -q is-active jeton'
	check "the manual is found" 'man -w jeton-start && man -l "$(man -w jeton)" | grep -q token'
	check "systemd accepts the unit without warnings" '! systemd-analyze verify jeton.service 2>&1 | grep jeton'
	check "its exposure level is at most 1.5 of 10" 'systemd-analyze security --no-pager --threshold=15 jeton'

	check "it starts" 'systemctl enable --now jeton'
	check "it is ready" "$ready"
	check "the first password works" "$elastic"
	check "only the node can read its data" '[ "$(stat -c "%a %U:%G" /var/lib/jeton)" = "700 jeton:jeton" ]'
	check "the node cannot write to its config directory" 'findmnt -N "$(systemctl show -p MainPID --value jeton)" -n -o VFS-OPTIONS -T /etc/jeton | tail -n 1 | grep -q ^ro'
	check "the names of the Elasticsearch tools work" 'elasticsearch-service-tokens list && elasticsearch-reset-password --help'

	check "root makes a file token" 'jeton service-tokens create --config /etc/jeton elastic/fleet-server one | sed "s/.* = //" >/root/token'
	check "the node accepts it" 'curl -fsS -H "Authorization: Bearer $(cat /root/token)" http://127.0.0.1:9200/_security/_authenticate'
	check "backups and an audit log get directories" 'install -d -o jeton -g jeton -m 0700 /var/backups/jeton /var/log/jeton
		printf "backup.interval: 1m\nbackup.path: /var/backups/jeton\npath.logs: /var/log/jeton\nxpack.security.audit.enabled: true\n" >>/etc/jeton/jeton.yml
		systemctl restart jeton'
	check "a backup is made" 'ls /var/backups/jeton/*.backup'
	check "the audit log is written" 'curl -s -u nobody:wrong-password http://127.0.0.1:9200/; grep authentication_failed /var/log/jeton/jeton_refusals_audit.json'

	check "it is killed" 'systemctl show -p MainPID --value jeton >/root/pid; kill -9 "$(cat /root/pid)"'
	check "another process takes over" 'pid=$(systemctl show -p MainPID --value jeton); [ "$pid" != 0 ] && [ "$pid" != "$(cat /root/pid)" ]'
	check "and is ready" "$ready && $elastic"

	check "it is upgraded" "systemctl show -p MainPID --value jeton >/root/pid; $2"
	check "the node went on, with its settings" '[ "$(systemctl show -p MainPID --value jeton)" = "$(cat /root/pid)" ] &&
		systemctl -q is-enabled jeton && grep -q backup.path /etc/jeton/jeton.yml'
	check "it stops in order" 'systemctl stop jeton; [ "$(systemctl show -p Result,ExecMainStatus --value jeton | xargs)" = "success 0" ]'
	check "a wrong command line is final" 'echo START_OPTIONS=--no-such-option >>/etc/default/jeton; systemctl start jeton
		sleep 4; [ "$(systemctl is-active jeton)" = failed ]; ok=$?; sed -i "/no-such/d" /etc/default/jeton; exit $ok'
	check "it starts once more" "systemctl start jeton && until $ready; do sleep 0.2; done"
	check "the journal has neither password nor token" \
		'journalctl -u jeton -o cat >/root/journal && grep -q ready /root/journal &&
		! grep -qF -e "$(cat /root/token)" -e "$(cat /var/lib/jeton/initial_password)" /root/journal'

	guard_and_timer

	check "it is removed" "$3"
	check "its node has ended" '! systemctl -q is-active jeton && ! systemctl -q is-enabled jeton && ! pgrep -x jeton'
	check "no guard or timer is left enabled" '! find /etc/systemd/system -name "jeton-*" | grep .'
	check "its data and file token stay" '[ -e /var/lib/jeton/node.key ] && [ -e /etc/jeton/service_tokens ]'
	check "it is installed again" "$2 && systemctl enable --now jeton"
	check "and is the node that it was" "$ready && $elastic"
}

# init_once follows "Join tokens" in docs/start/install.md for the first node, which then loses its disk.
init_once() {
	machine
	"$engine" exec -i "$name" sh -c "cat >/root/package" <"$1"
	check "a node that others can reach is installed" 'dpkg -i /root/package && printf "transport.host: 0.0.0.0\ntransport.publish_host: node0.test\n" >>/etc/jeton/jeton.yml'
	check "root creates its cluster" 'jeton init --config /etc/jeton >/root/init && [ -z "$(find /var/lib/jeton ! -user jeton)" ]'
	check "the service runs it" "systemctl start jeton && $ready"
	check "it loses its disk" 'systemctl stop jeton && find /var/lib/jeton -mindepth 1 -delete; systemctl start jeton || true'
	check "and creates no second cluster" 'journalctl -u jeton | grep -q "data directory is fresh" && [ ! -e /var/lib/jeton/node.json ]'
}

arch=$(dpkg --print-architecture)
try "$(ls bin/dist/*_"$arch".deb)" 'dpkg -i /root/package' 'dpkg -r jeton'
check "it is purged" 'dpkg -P jeton'
check "the data stay all the same" '[ ! -e /etc/default/jeton ] && [ -e /var/lib/jeton/node.key ] && id jeton'
init_once "$(ls bin/dist/*_"$arch".deb)"
try "$(ls bin/dist/*."$(uname -m)".rpm)" 'rpm -U --force --nodeps /root/package' 'rpm -e --nodeps jeton'
echo "deb and rpm work under $(on 'systemctl --version | head -n 1')"
