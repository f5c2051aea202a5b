# shellcheck shell=bash
# tests/mesh/full/cluster_lib.sh -- whole Kubernetes clusters.  Scripts source it
# after tests/mesh/lib.sh.
#
#	full_world_new
#	image_build "$ROOT" "$B" "$VERSION"
#	cluster_full east       # its machine has the images that are built by then
#	on east iptables-save   # a command on that machine
#
# The API servers, controllers and schedulers run in the script's network, where the
# operator is too.  Each cluster has one machine, with a network and mounts of its own
# for its kubelet, containerd and kube-proxy.  Pods of different clusters reach each
# other only through load balancers.
#
# What stands in for the add-ons of a cluster:
#	load balancer        ${ADDR[cluster]}, a second address of the machine
#	CoreDNS              dnsmasq, with the name of each Service
#	volume provisioner   local volumes that are made beforehand
#	registry             images that are imported beforehand
# Nothing enforces a NetworkPolicy.

declare -A MACHINE=() # cluster -> its machine's address
declare -A POD_NET=() # cluster -> its pods' network
IMAGE=registry.example/quorate
# shellcheck disable=SC2034 # for the scripts
VERSION=$(sed -n 's/^VERSION := //p' "$ROOT/Makefile")

# The script starts again as the first process of a PID namespace, so that every
# container ends with it.
full_world_new() {
	[ -n "${QUORATE_NETWORK-}" ] || image_packages_fetch || exit
	network_new --pid --fork --kill-child --mount-proc
	trap 'exit 143' HUP INT TERM # a first process ignores signals without a handler
	peers_need kubelet
	world_new
	trap full_world_end EXIT
	must "an image of BusyBox is built" busybox_build
}

# Cgroups outlive the namespaces.
full_world_end() {
	trap '' HUP INT TERM
	exec 2>/dev/null
	[ $$ != 1 ] || { kill -KILL -1; wait; }
	wait_for 10 find /sys/fs/cgroup -depth -path "*/${T##*/}-*" -type d -exec rmdir {} +
	world_end
}

ours() { # cluster argument of kubectl...
	kubectl --context "$1" --namespace quorate-system "${@:2}"
}

# Replaces that of tests/lib.sh: here the kubelet has the logs.
logs_show() {
	local c
	for c in "${!MACHINE[@]}"; do
		echo "---- cluster $c:"
		kubectl --context "$c" get pods --all-namespaces
		kubectl --context "$c" events --all-namespaces --types=Warning | tail
		tail -v -n 25 "$T/log/pods-$c"/*/*/*.log
	done 2>&1 | sed 's/^/# /'
}

# ---- Images ----

# What the image takes from another release of Debian, while there is a network.
image_packages_fetch() {
	# shellcheck disable=SC2016 # that shell expands it
	online env -C "$ROOT" B="$B" bash -ec '. deploy/arch.sh; arch_use "$(dpkg --print-architecture)"; arch_upgrade'
}

# As `make image` does in that tree, for this architecture.
image_build() { # source-tree build-folder version
	local d=$T/images/$3 arch
	arch=$(dpkg --print-architecture) && mkdir -p "$d" && ln -s "$2/bin" "$2/upgrades-$arch" "$d" &&
		"$1/deploy/image.sh" "$d" "$3" "$arch" &&
		mv "$d/quorate-$3.oci.tar" "$T/images"
}

# An image of one layer, from the files in a folder.
image_pack() { # folder name config-as-JSON
	local d=$1.image layer
	mkdir -p "$d" "$T/images" && tar -C "$1" -cf "$d/layer.tar" . &&
		layer=$(sha256sum <"$d/layer.tar") &&
		jq --arg layer "sha256:${layer%% *}" --arg arch "$(dpkg --print-architecture)" '{
			architecture: $arch, os: "linux", config: .,
			rootfs: {type: "layers", diff_ids: [$layer]}}' <<<"$3" >"$d/config.json" &&
		jq -n --arg name "$2" '[{Config: "config.json", RepoTags: [$name], Layers: ["layer.tar"]}]' \
			>"$d/manifest.json" &&
		tar -C "$d" -cf "$T/images/${1##*/}.docker.tar" manifest.json config.json layer.tar && rm -r "$d"
}

# For pods that look around, and for the container that holds a pod's network.
busybox_build() {
	local d=$T/busybox f
	mkdir -p "$d/bin" && cp "$PEER/containerd/bin/busybox" "$d/bin" &&
		for f in $("$d/bin/busybox" --list); do ln -s busybox "$d/bin/$f"; done 2>/dev/null
	image_pack "$d" localhost/busybox:1 '{"Cmd": ["sleep", "infinity"], "Env": ["PATH=/bin"]}'
}

images_import() { # cluster
	local archive
	for archive in "$T"/images/*.docker.tar; do ctr "$1" images import "$archive" || return; done
	for archive in "$T"/images/*.oci.tar; do
		ctr "$1" images import --base-name "$IMAGE" "$archive" || return
	done
}

# ---- A cluster ----

cluster_full() { # cluster
	machine_start "$1" && control_plane_start "$1" && containerd_start "$1" &&
		images_import "$1" && services_start "$1" && volumes_new "$1" && kubelet_start "$1"
}

# A user of that name and subject has a kubeconfig beside its certificate.
kube_user() { # cluster name subject
	local config=$T/kube/$1/$2.config
	kube_leaf "$1" "$2" "$3" "extendedKeyUsage=clientAuth,serverAuth
subjectAltName=IP:${MACHINE[$1]}" &&
		kubectl config view --minify --flatten --context "$1" >"$config" &&
		kubectl --kubeconfig "$config" config set-credentials "$1" --embed-certs \
			--client-certificate="$T/kube/$1/$2.crt" --client-key="$T/kube/$1/$2.key"
}

control_plane_start() { # cluster
	local d=$T/kube/$1
	# shellcheck disable=SC2034,SC2054 # kube_start has them, commas and all
	KUBE_OPTIONS=(--authorization-mode=Node,RBAC --enable-admission-plugins=NodeRestriction
		--kubelet-client-certificate="$d/admin.crt" --kubelet-client-key="$d/admin.key"
		--kubelet-certificate-authority="$d/ca.crt" --kubelet-preferred-address-types=InternalIP)
	cluster_new "$1" &&
		kube_user "$1" controllers /CN=system:kube-controller-manager &&
		kube_user "$1" scheduler /CN=system:kube-scheduler &&
		kube_user "$1" proxy /CN=system:kube-proxy &&
		kube_user "$1" kubelet /O=system:nodes/CN=system:node:machine || return
	"${TIED[@]}" kube-controller-manager --kubeconfig="$d/controllers.config" \
		--leader-elect=false --secure-port=0 --use-service-account-credentials=true \
		--service-account-private-key-file="$d/sa.key" --root-ca-file="$d/ca.crt" \
		--cluster-signing-cert-file="$d/ca.crt" --cluster-signing-key-file="$d/ca.key" \
		>"$T/log/controllers-$1" 2>&1 &
	"${TIED[@]}" kube-scheduler --kubeconfig="$d/scheduler.config" --leader-elect=false --secure-port=0 \
		>"$T/log/scheduler-$1" 2>&1 &
}

# Two for a node, which may lose its first, and one for backups.
volumes_new() { # cluster
	local volume
	for volume in a=10Gi b=10Gi c=20Gi; do
		mkdir -p "$T/$1/volumes/${volume%=*}" && cat <<E
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: ${volume%=*}}
spec:
  capacity: {storage: ${volume#*=}}
  accessModes: [ReadWriteOnce]
  local: {path: $T/$1/volumes/${volume%=*}}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [
    {key: kubernetes.io/hostname, operator: In, values: [machine]}]}]}}
E
	done | kubectl --context "$1" create -f -
}

volume_of() { # cluster claim: its directory
	k "$1" GET "/api/v1/namespaces/quorate-system/persistentvolumeclaims/$2" |
		holds "\"$T/$1/volumes/\" + .spec.volumeName"
}

# After the chart is installed: its Service gets a load balancer.
service_publish() { # cluster
	balancer_gives "$1" "${ADDR[$1]}"
}

# ---- Its machine ----

on() { # cluster command...
	PATH=$PEER/containerd/usr/bin:$PATH nsenter --target "${PID["machine-$1"]}" --net --mount "${@:2}"
}

machine_start() { # cluster
	local n=${#MACHINE[@]} d
	MACHINE[$1]=$NET.$((21 + n)) ADDR[$1]=$NET.$((101 + n)) POD_NET[$1]=198.51.100.$((64 * n))/26
	unshare --net --mount sleep infinity &
	PID["machine-$1"]=$!
	wait_for 10 grep -x sleep "/proc/$!/comm" && mkdir "$T/$1" &&
		ip link add "$1" up master br0 type veth peer name eth0 netns $! &&
		on "$1" ip -batch - <<E || return
link set lo up
link set eth0 up
address add ${MACHINE[$1]}/24 dev eth0
address add ${ADDR[$1]}/24 dev eth0
route add default via $NET.1
E
	# API servers reach webhooks.  The script's network forwards nothing to pods.
	ip route add "${POD_NET[$1]}" via "${MACHINE[$1]}" &&
		iptables --append FORWARD -d "${POD_NET[$1]}" -j DROP || return
	for d in /run /var/lib /var/log; do on "$1" mount -t tmpfs tmpfs $d || return; done
	on "$1" mount --make-rshared / && on "$1" mkdir /var/lib/kubelet /var/log/containers
}

names_follow() { # cluster
	local address name
	kubectl --context "$1" get services --all-namespaces --watch \
		-o 'jsonpath={.spec.clusterIP} {.metadata.name}.{.metadata.namespace}{"\n"}' |
		while read -r address name; do
			echo "$address $name.svc.cluster.local" >"$T/$1/hosts/$name"
		done
}

services_start() { # cluster
	mkdir "$T/$1/hosts" || return
	names_follow "$1" >"$T/log/names-$1" 2>&1 &
	on "$1" dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ \
		--hostsdir="$T/$1/hosts" >"$T/log/dns-$1" 2>&1 &
	on "$1" kube-proxy --kubeconfig="$T/kube/$1/proxy.config" --hostname-override=machine \
		--bind-address="${MACHINE[$1]}" --proxy-mode=iptables --conntrack-max-per-core=0 \
		--conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0 \
		>"$T/log/proxy-$1" 2>&1 &
	wait_for 10 grep started "$T/log/dns-$1"
}

containerd_start() { # cluster
	local d=$T/$1/containerd debs=$PEER/containerd
	mkdir -p "$d/cni"
	cat >"$d/cni/pods.conflist" <<C
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
	{"type": "ptp", "ipMasq": true,
	"ipam": {"type": "host-local", "dataDir": "$d/addresses",
		"ranges": [[{"subnet": "${POD_NET[$1]}"}]], "routes": [{"dst": "0.0.0.0/0"}]}},
	{"type": "loopback"}]}
C
	cat >"$d/config.toml" <<C
version = 2
root = "$d/root"
state = "$d/state"
[grpc]
address = "$d/socket"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/busybox:1"
disable_apparmor = true
restrict_oom_score_adj = true # root in a container has no CAP_SYS_RESOURCE
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "$debs/usr/lib/cni"
conf_dir = "$d/cni"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
BinaryName = "$debs/usr/sbin/runc"
C
	on "$1" containerd --config "$d/config.toml" >"$T/log/containerd-$1" 2>&1 &
	wait_for 20 ctr "$1" version
}

ctr() { # cluster argument...
	on "$1" ctr --address "$T/$1/containerd/socket" --namespace k8s.io "${@:2}"
}

# A kubelet would set these for the whole kernel, so it is shown files with its values.
sysctls_cover() { # cluster
	local s file
	for s in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
		kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
		file=$(mktemp -p "$T/$1") && echo "${s#*=}" >"$file" &&
			on "$1" mount --bind "$file" "/proc/sys/${s%=*}" || return
	done
}

kubelet_start() { # cluster
	local d=$T/kube/$1 at=${MACHINE[$1]}
	sysctls_cover "$1" && cgroup_new "${T##*/}-$1" || return
	cat >"$d/kubelet.yaml" <<K
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: $at
authentication: {anonymous: {enabled: false}, webhook: {enabled: false}, x509: {clientCAFile: $d/ca.crt}}
authorization: {mode: AlwaysAllow}
tlsCertFile: $d/kubelet.crt
tlsPrivateKeyFile: $d/kubelet.key
containerRuntimeEndpoint: unix://$T/$1/containerd/socket
cgroupDriver: cgroupfs
cgroupRoot: /${T##*/}-$1
failCgroupV1: false
failSwapOn: false
protectKernelDefaults: true
podLogsDir: $T/log/pods-$1
volumePluginDir: $T/$1/plugins
resolvConf: ""
clusterDNS: [$at]
clusterDomain: cluster.local
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi, nodefs.available: 1%, nodefs.inodesFree: 1%, imagefs.available: 1%}
K
	on "$1" kubelet --config="$d/kubelet.yaml" --kubeconfig="$d/kubelet.config" \
		--root-dir="$T/$1/kubelet" --cert-dir="$T/$1/kubelet/pki" --hostname-override=machine \
		--node-ip="$at" >"$T/log/kubelet-$1" 2>&1 &
	kubectl --context "$1" wait --for=condition=Ready --timeout=60s node/machine
}

# In each hierarchy of version 1, or in the one of version 2.
cgroup_new() { # name
	local top=/sys/fs/cgroup c f
	if [ -e $top/cgroup.controllers ]; then
		sed 's/[a-z]\+/+&/g' $top/cgroup.controllers >$top/cgroup.subtree_control &&
			mkdir "$top/$1"
		return
	fi
	for c in "$top"/*/cgroup.procs; do
		c=$(dirname "$c")
		mkdir -p "$c/$1" || return
		for f in cpuset.cpus cpuset.mems; do
			[ ! -e "$c/$f" ] || cat "$c/$f" >"$c/$1/$f" || return
		done
	done
}

# ---- Pods ----

node_pod() { # cluster jq-expression
	k "$1" GET /api/v1/namespaces/quorate-system/pods/quorate-0 | holds "$2"
}

# A new pod can be ready before kube-proxy has its address, and until then the Service
# refuses connections.
node_pod_ready() { # cluster
	wait_for 90 node_pod "$1" '.metadata.deletionTimestamp == null and .status.containerStatuses[0].ready' &&
		wait_for 30 node_pod_routed "$1"
}

node_pod_routed() { # cluster
	on "$1" iptables-save -t nat | grep -F "quorate-clusters:https -> $(node_pod "$1" .status.podIP):"
}

# A pod in shop that mounts a certificate, as docs/how-to/workload-certificates.md has it.
shop_pod_new() { # cluster pod account
	kubectl --context "$1" apply -f - <<E
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: $3, namespace: shop}
---
apiVersion: v1
kind: Pod
metadata: {name: $2, namespace: shop}
spec:
  serviceAccountName: $3
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  containers:
  - name: c
    image: localhost/busybox:1
    volumeMounts: [{name: identity, mountPath: /identity}]
$(block_of "$ROOT/docs/how-to/workload-certificates.md" podCertificate: | sed 's/^/  /')
E
}

shop_pod_wait() { # cluster pod
	kubectl --context "$1" --namespace shop wait --for=condition=Ready --timeout=120s "pod/$2"
}

shop_pod_file() { # cluster pod name
	kubectl --context "$1" --namespace shop exec "$2" -- cat "/identity/$3"
}

shop_pod_told() { # cluster pod pattern: one of its events is like that
	k "$1" GET "/api/v1/namespaces/shop/events?fieldSelector=involvedObject.name=$2" |
		holds '.items[].message' | grep -E "$3"
}
