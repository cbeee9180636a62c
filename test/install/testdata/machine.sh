#!/bin/sh
# Runs a story as the first process of new namespaces: machine.sh STORY. What the story writes
# to /etc, /usr, /var and /run is in memory, and disappears with it.
set -eu
[ $$ = 1 ] || { echo "this changes /etc, /usr and /var: run make install-test instead" >&2; exit 1; }

# This also hides the machine's systemd from the package's scripts.
mount -t tmpfs -o mode=0755 tmpfs /run

# overlay FROM TO shows the files of FROM at TO, and keeps changes away from FROM.
overlay() {
	layer=$(mktemp -d /run/layer.XXXXXX)
	mkdir -p "$2" "$layer/upper" "$layer/work"
	mount -t overlay -o "lowerdir=$1,upperdir=$layer/upper,workdir=$layer/work" overlay "$2"
}
for directory in /etc /usr /var; do
	overlay $directory $directory
done
rm -rf /etc/jeton /var/lib/jeton /usr/bin/jeton /usr/local/bin/jeton /etc/nginx/conf.d/* /etc/nginx/sites-enabled/*
ip link set lo up

# The user nobody gets Go with this machine's caches, because a cold build takes minutes.
overlay "$GO_ROOT" /run/go
overlay "$GO_MODULES" /run/modules
overlay "$GO_CACHE" /run/cache
chown nobody /run/cache /run/cache/??
install -d -o nobody /run/home
export PATH=/usr/local/bin:/usr/sbin:/usr/bin
rm -f /usr/bin/go /usr/local/bin/go # root has no Go, as under sudo

# as USER COMMAND…
as() {
	user=$1
	shift
	setpriv --reuid "$user" --regid "$(id -g "$user")" --clear-groups "$@"
}

# developer COMMAND… runs a command without root, and with Go.
developer() {
	as nobody env HOME=/run/home PATH="/run/home/.local/bin:/run/go/bin:$PATH" \
		GOCACHE=/run/cache GOMODCACHE=/run/modules GOTOOLCHAIN=local GOPROXY=off "$@"
}

# clone enters a fresh clone of the developer.
clone() {
	git clone --quiet "$REPOSITORY" /run/home/jeton
	chown -R nobody /run/home/jeton
	cd /run/home/jeton
}

# leave deletes the clone, so that the installed program cannot depend on it.
leave() {
	cd /run/home
	rm -rf jeton
}

# fails COMMAND…
fails() { if "$@" 2>&1; then echo "this should have failed: $*" && exit 1; fi; }

# eventually COMMAND… waits up to a minute.
eventually() {
	for _ in $(seq 300); do
		"$@" >/dev/null 2>&1 && return
		sleep 0.2
	done
	"$@"
}

# start_dev starts `jeton dev` without root, and pastes its export line.
start_dev() {
	developer jeton dev >/run/dev.out &
	eventually grep -q 'export JETON_URL' /run/dev.out
	eval "$(grep -o 'export JETON_URL.*' /run/dev.out)"
}

# start_service UNIT runs the unit's command as its user. `make package-test` has a real systemd.
start_service() {
	install -d -o jeton -g jeton -m 0700 /var/lib/jeton
	as "$(sed -n 's/^User=//p' "$1")" sh -c "$(sed -n 's/^ExecStart=//p' "$1")" &
	eventually jeton ready --config /etc/jeton
	JETON_PASSWORD=$(cat /var/lib/jeton/initial_password)
	export JETON_URL=http://127.0.0.1:9200 JETON_USER=elastic JETON_PASSWORD
}

# protect puts nginx in front of a service, as docs/protect/gateways.md describes.
protect() {
	developer jeton account create apps/ci
	token=$(developer jeton token create apps/ci/build)
	developer jeton gateway nginx --require account=apps/ci --listen 127.0.0.1:8000 --upstream http://127.0.0.1:8080 >jeton.conf
	echo 'server { listen 127.0.0.1:8080; return 200 "Hello, $http_remote_user"; }' >>jeton.conf
	mv jeton.conf /etc/nginx/conf.d/
	nginx
	echo "without a token: $(curl -sS -o /dev/null -w '%{http_code}' http://127.0.0.1:8000)"
	echo "with the token: $(curl -sS -H "Authorization: Bearer $token" http://127.0.0.1:8000)"
	developer jeton token revoke apps/ci build
	echo "after its revocation: $(curl -sS -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $token" http://127.0.0.1:8000)"
}

cd /run/home
eval "$1"
