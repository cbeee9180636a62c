#!/bin/sh
# The first process in the namespaces of cluster.sh: it starts Kubernetes, then runs the command.
set -eu
[ $$ -eq 1 ] || { echo "run cluster.sh instead: this script would change the machine" >&2; exit 1; }
trap 'exit 130' INT TERM

bin=$(cd "$(dirname "$0")/../../bin/kubernetes" && pwd)
logs=$bin/logs
state=/run/kubernetes
node=10.244.0.1
export PATH="$bin:$PATH" KUBECONFIG=$state/kubeconfig JETON_KUBERNETES_STATE=$state
export KUBECACHEDIR=$state/cache HELM_CACHE_HOME=$state/helm HELM_CONFIG_HOME=$state/helm HELM_DATA_HOME=$state/helm
unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY

mount_files() {
	rm -rf "$logs"
	mkdir "$logs"
	mount -t tmpfs tmpfs /run
	mount -t tmpfs tmpfs /var/lib
	mount --bind "$logs" /var/log
	mkdir $state
	# The kubelet writes these sysctls, which belong to the whole machine.
	for sysctl in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
		copy=$state/$(basename $sysctl)
		cat /proc/sys/$sysctl >"$copy"
		mount --bind "$copy" /proc/sys/$sysctl
	done
	printf 'nameserver %s\nsearch cluster.local\noptions ndots:5\n' $node >$state/resolv.conf
	mount --bind $state/resolv.conf /etc/resolv.conf
}

# A new mount of a cgroup hierarchy shows only the cgroups of this namespace.
mount_cgroups() {
	if [ -f /sys/fs/cgroup/cgroup.controllers ]; then
		umount /sys/fs/cgroup
		mount -t cgroup2 cgroup2 /sys/fs/cgroup
		mkdir /sys/fs/cgroup/init
		while read -r pid </sys/fs/cgroup/cgroup.procs; do echo "$pid" >/sys/fs/cgroup/init/cgroup.procs; done
		sed 's/[^ ]*/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
		return
	fi
	awk '$3 == "cgroup" { print $2, $4 }' /proc/mounts >$state/cgroups
	umount --recursive /sys/fs/cgroup
	mount -t tmpfs tmpfs /sys/fs/cgroup
	while read -r directory options; do
		mkdir "$directory"
		mount -t cgroup -o "$options" cgroup "$directory"
	done <$state/cgroups
}

make_network() {
	hostname node
	ip link set lo up
	ip link add pods address 02:00:00:00:00:01 type bridge
	ip address add $node/24 dev pods
	ip link set pods up
	ip route add default dev pods
	mkdir cni
	cat >cni/pods.conflist <<-END
		{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "isGateway": true, "hairpinMode": true,
		  "ipam": {"type": "host-local", "subnet": "10.244.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
	END
}

make_credentials() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=kubernetes -keyout api.key -out api.crt \
		-addext "subjectAltName=IP:$node,IP:10.96.0.1,DNS:kubernetes.default.svc,DNS:kubernetes.default.svc.cluster.local" 2>/dev/null
	openssl genrsa -out signing.key 2048
	cp signing.key verifying.keys
	token=$(openssl rand -hex 16)
	echo "$token,admin,admin,system:masters" >tokens.csv
	(
		umask 077
		cat >kubeconfig <<-END
			apiVersion: v1
			kind: Config
			clusters: [{name: test, cluster: {server: "https://$node:6443", certificate-authority: $state/api.crt}}]
			users: [{name: admin, user: {token: "$token"}}]
			contexts: [{name: test, context: {cluster: test, user: admin}}]
			current-context: test
		END
	)
}

# keep PROGRAM ARGUMENT... runs a program again whenever it exits, with the arguments that a test
# has added in PROGRAM.args. Its process ID is in PROGRAM.pid.
keep() {
	: >"$1.args"
	while :; do
		# shellcheck disable=SC2046 # split into words
		"$@" $(cat "$1.args") >>"$logs/$1.log" 2>&1 &
		echo $! >"$1.pid"
		wait $! 2>/dev/null || sleep 0.5
	done &
}

await() {
	deadline=$(($(date +%s) + 300))
	until "$@" >$state/await.log 2>&1; do
		if [ "$(date +%s)" -gt $deadline ]; then
			echo "Kubernetes did not start; see $logs. $*: $(cat $state/await.log)" >&2
			exit 1
		fi
		sleep 2
	done
}

start_control_plane() {
	keep etcd --data-dir etcd --unsafe-no-fsync --log-level warn
	keep kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $node --service-cluster-ip-range 10.96.0.0/16 \
		--tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file tokens.csv --authorization-mode RBAC \
		--service-account-issuer https://kubernetes.default.svc.cluster.local \
		--service-account-signing-key-file signing.key --service-account-key-file verifying.keys \
		--kubelet-preferred-address-types InternalIP --enable-priority-and-fairness=false
	await kubectl get --raw /readyz
	keep kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file api.crt \
		--flex-volume-plugin-dir plugins --controllers '*,-node-lifecycle-controller,-serviceaccount-token-controller'
	keep kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
}

start_node() {
	cat >containerd.toml <<-END
		version = 2
		disabled_plugins = ["io.containerd.internal.v1.opt"]
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "docker.io/library/jeton-test-tools:latest"
		restrict_oom_score_adj = true
		disable_apparmor = true
		cni = {bin_dir = "$bin", conf_dir = "$state/cni"}
	END
	keep containerd --config containerd.toml
	await ctr version
	ctr --namespace k8s.io images import "$bin/images.tar" >/dev/null

	cat >kubelet.yaml <<-END
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
		authorization: {mode: AlwaysAllow}
		clusterDNS: [$node]
		clusterDomain: cluster.local
		resolvConf: ""
		cgroupDriver: cgroupfs
		cgroupsPerQOS: false
		enforceNodeAllocatable: []
		failCgroupV1: false
		failSwapOn: false
		makeIPTablesUtilChains: false
		oomScoreAdj: 0
		volumePluginDir: $state/plugins
	END
	keep kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip $node
	await kubectl wait --for condition=Ready node/node
	# Without the node lifecycle controller, which would evict pods from a busy machine, nobody
	# else removes this taint.
	kubectl taint node node node.kubernetes.io/not-ready- >/dev/null

	# The limits of connection tracking belong to the whole machine too.
	keep kube-proxy --kubeconfig kubeconfig --proxy-mode nftables --cluster-cidr 10.244.0.0/24 --oom-score-adj 0 \
		--conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
	cat >Corefile <<-END
		. {
		  bind $node
		  errors
		  kubernetes cluster.local {
		    kubeconfig $state/kubeconfig
		  }
		  cache 30
		}
	END
	keep coredns -conf Corefile
	await getent hosts kubernetes.default.svc
}

mount_files
mount_cgroups
mount --make-rshared /
cd $state
make_network
make_credentials
start_control_plane
start_node
cd "$OLDPWD"
"$@"
