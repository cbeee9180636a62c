#!/bin/sh
# Measures the figures of docs/internals/benchmarks.md and docs/operate/performance.md, with the programs that `make figures` has built.
# Arguments select parts. A part that fails does not stop the others, but the exit code is then 1.
set -u
go=${GO:-go}
parts='guards proxy tls outages herd fleet overload greedy gateway services audit workload cluster million distance benchmarks'

# A later flag overrides an earlier flag.
load() { bin/load -oauth2-proxy bin/oauth2-proxy -turns 9 -time 400ms "$@"; }

bench() { "$go" test -vet=off -run '^$' -bench "$2" -benchtime "$3" "$1"; }

measure() {
	case $1 in
	guards) load -only guards -tokens 10000 ;;
	proxy) load -only proxy,path -tokens 10000 ;;
	tls) load -only tls -turns 3 -time 1s ;; # each turn starts two clusters and their guards
	outages) load -only outages ;;
	herd) load -only herd,stampede -idle 10s ;;
	fleet) load -only fleet -fleet 5000 -idle 10s ;;
	overload) load -only overload -overload-rows pause-10x,restart-10x,throttle-10x,cold-10x,gateway,idle -turns 7 -time 1s ;;
	greedy) load -only greedy ;;
	gateway) load -only gateway -connections 64 -turns 7 ;;
	services) load -only services -tokens 10000 ;;
	audit) load -only audit ;;
	workload) load -only workload ;;
	cluster) load -only state,idle,create,failover -idle 5s -clients 1,64 -kills 2 ;;
	million) load -only state,compare -tokens 1000000 -clients 16 -turns 1 ;; # a turn lasts for a whole comparison
	distance) load -only distance ;;
	benchmarks)
		status=0
		bench ./httpapi 'Growth|TemporaryRule' 300ms || status=1
		bench ./auth 'JWTAtAGateway|Person|SlowHash' 300ms || status=1
		bench ./protect/calls Pairs 1x || status=1
		bench ./store/purge Purge 5x || status=1
		bench ./cmd/integration/tokens DeleteAccount 1x || status=1
		bench ./cmd/integration/services Apply 3x || status=1
		"$go" test -vet=off -count 1 -v -run TheDefaultBudgetHolds ./fsm || status=1
		return $status
		;;
	esac
}

for part; do
	case " $parts " in
	*" $part "*) ;;
	*)
		echo "there is no part $part; choose from: $parts" >&2
		exit 2
		;;
	esac
done

# bin/load would leave out the figures of some missing programs, and still succeed.
for program in nginx haproxy caddy wrk ss bin/jeton bin/load bin/herd bin/oauth2-proxy; do
	if ! command -v "$program" >/dev/null; then
		echo "cannot find $program; install nginx, HAProxy, Caddy, wrk and iproute2, and run make figures" >&2
		exit 1
	fi
done

module_version() { "$go" version -m "$1" | awk -v name="$2" '$1 != "path" && $2 ~ name { print $3; exit }'; }

cat <<END
date          $(date -u '+%F %R') UTC
processor     $(LC_ALL=C lscpu | sed -n 's/^Model name: *//p')
cores         $(nproc)
memory        $(awk '/^MemTotal/ { printf "%.0f GiB", $2 / 1048576 }' /proc/meminfo)
load average  $(cut -d ' ' -f 1-3 /proc/loadavg)
system        $(uname -srm), data on $(df --output=fstype "${TMPDIR:-/tmp}" | tail -n 1)
commit        $(git describe --always --dirty)
Jeton         $(bin/jeton --version)
Go            $("$go" version bin/jeton | cut -d ' ' -f 2)
nginx         $(nginx -v 2>&1 | cut -d / -f 2)
HAProxy       $(haproxy -v | awk 'NR == 1 { print $3 }')
Caddy         $(caddy version | cut -d ' ' -f 1)
wrk           $(wrk -v | awk 'NR == 1 { print $2 }')
oauth2-proxy  $(module_version bin/oauth2-proxy oauth2-proxy/oauth2-proxy)
go-oidc       $(module_version bin/load coreos/go-oidc)
END

failed=
began=$(date +%s)
for part in ${*:-$parts}; do
	printf '\n=== %s\n' "$part"
	part_began=$(date +%s) result=ok
	measure "$part" 2>&1 || result=FAILED failed="$failed $part"
	printf '\n=== %s: %s, %d s\n' "$part" "$result" $(($(date +%s) - part_began))
done
printf '\n=== %d s in all\n' $(($(date +%s) - began))
if [ -n "$failed" ]; then
	echo "some parts failed; retry them with: make figures PARTS='${failed# }'" >&2
	exit 1
fi
