#!/bin/sh
# Builds Kubernetes, etcd, Helm, CoreDNS and the network plugins into the directory $1, unless
# it already holds what this module describes.
set -eu

mkdir -p "$1"
out=$(cd "$1" && pwd)
cd "$(dirname "$0")"
go=${GO:-go}

stamp=$(cat go.mod coredns/main.go build.sh | cksum)
[ "$(cat "$out/stamp" 2>/dev/null)" != "$stamp" ] || exit 0

# Without its version Kubernetes calls itself v0.0.0, which a chart's kubeVersion refuses.
version=$($go list -m -f '{{.Version}}' k8s.io/kubernetes)
minor=$(echo "$version" | cut -d . -f 2)
ldflags="-s -w"
for package in k8s.io/component-base/version k8s.io/client-go/pkg/version; do
	ldflags="$ldflags -X $package.gitVersion=$version -X $package.gitMajor=1 -X $package.gitMinor=$minor"
done

# One build, so that shared packages are compiled once. Only the standard library is optimized:
# compiling takes longer than anything that these programs do in a test.
echo "building Kubernetes $version into $out, once"
CGO_ENABLED=0 $go build -gcflags='all=-N -l -dwarf=false' -gcflags='std=' -ldflags="$ldflags" -o "$out/" tool ./coredns
mv "$out/server" "$out/etcd"
echo "$stamp" >"$out/stamp"
