# Functions for the stories of systemd.sh. The node's own /livez stands in for each service.
export JETON_URL=http://127.0.0.1:9200 JETON_USER=elastic

# eventually COMMAND… waits up to two minutes.
eventually() {
	set +x
	for _ in $(seq 600); do
		"$@" >/dev/null 2>&1 && set -x && return
		sleep 0.2
	done
	set -x
	"$@"
}

fails() { if "$@"; then echo "this should have failed: $*" && exit 1; fi; }

install_jeton() { (cd /source && GO=none sh packaging/scripts/install.sh "" /usr); }

start_node() {
	printf 'path.data: /var/lib/jeton\nxpack.security.authc.token.enabled: true\n' >/etc/jeton/jeton.yml
	systemctl start jeton
	eventually jeton ready --config /etc/jeton
	JETON_PASSWORD=$(cat /var/lib/jeton/initial_password)
	export JETON_PASSWORD
}

# unit KIND NAME
unit() { systemd-escape --template "jeton-$1@.service" "$2"; }
pid() { systemctl show -p MainPID --value "$(unit "$1" "$2")"; }

# configure KIND NAME OPTIONS follows docs/protect/guards.md and docs/call/callers.md. The token is due after 20 s.
configure() {
	mkdir -p "/etc/jeton-$1/${2%/*}"
	jeton account create "$2"
	jeton token create "$2/host" --expires 40s --renewable --output-file "/etc/jeton-$1/$2.token"
	printf 'JETON_URL=%s\n%s\n' "$JETON_URL" "$3" >"/etc/jeton-$1/$2.conf"
}

# guard SERVICE PORT
guard() {
	configure guard "$1" "GUARD_OPTIONS=--listen $2 --upstream $JETON_URL --access-log /var/log/jeton-guard/$1/access.log"
	jeton service create "$1" --service-url "http://127.0.0.1:$2" --public /readyz --rule 'callers: accounts=shop/web,bank/night-batch'
	systemctl enable --now "$(unit guard "$1")"
	eventually curl -fsS "http://127.0.0.1:$2/readyz"
}

# proxy ACCOUNT OPTIONS
proxy() {
	configure proxy "$1" "PROXY_OPTIONS=$2"
	systemctl enable --now "$(unit proxy "$1")"
}

# enrolled KIND NAME OPTIONS follows docs/call/enrollment.md.
enrolled() {
	jeton account create "$2"
	jeton token create "$2/host" --enroll --expires 40s | jeton enroll "/var/lib/jeton-$1/$2"
	mkdir -p "/etc/jeton-$1/${2%/*}"
	echo "$3" >"/etc/jeton-$1/$2.conf"
	systemctl enable --now "$(unit "$1" "$2")"
}

# renews KIND NAME waits until the process has replaced its copy of the token.
renews() {
	cp "/var/lib/jeton-$1/$2/token" /run/before
	eventually sh -c "! cmp /run/before /var/lib/jeton-$1/$2/token"
}

# as PID COMMAND… runs a command with the user and the files of a process.
as() {
	process=$1
	shift
	nsenter --target "$process" --mount --setuid "$(stat -c %u "/proc/$process")" --setgid "$(stat -c %g "/proc/$process")" "$@"
}

# reaches KIND NAME KIND NAME succeeds if the first process can read the second's token, or signal it.
reaches() {
	from=$(pid "$1" "$2") to=$(pid "$3" "$4")
	[ "$from" != 0 ] && [ "$to" != 0 ] || exit 1
	as "$from" test -r "/proc/$to/root/var/lib/jeton-$3/$4/token" || as "$from" sh -c "kill -0 $to"
}
