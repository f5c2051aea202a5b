#!/bin/bash
# The chart's CronJob saves a backup in a real pod.  Both nodes then lose their volumes,
# and the trust domain is restored from that file.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/full/two_lib.sh
. "$(dirname "$0")/two_lib.sh"
full_world_new
two_clusters_new
two_nodes_new

# ---- The CronJob ----

guide() { # text [what sed changes in it]
	manual how-to/install-by-hand "$@"
}
backups() {
	ls "$(volume_of primary quorate-backups)"
}
ran_on_schedule() {
	k primary GET /apis/batch/v1/namespaces/quorate-system/jobs |
		holds 'any(.items[]; .metadata.name != "first-backup" and .status.succeeded == 1)'
}
no_job_runs() {
	k primary GET /apis/batch/v1/namespaces/quorate-system/jobs | holds 'all(.items[]; .status.succeeded == 1)'
}

must "a pod starts in the primary" gets_certificate primary till
must "a pod starts in the remote" gets_certificate remote cart
must "both administrators revoke the primary's" approved revoke shop/till
must "they add an auditor" typed_approval guide 'operator add'
must "its directory goes into a Secret" guide 'operator add' '/operator add/d'
must "backups get a claim" guide PersistentVolumeClaim
must "the job is enabled" guide backup.enabled=true
must "it is run once" manual how-to/back-up-and-restore 'create job'
must "it finishes" ours primary wait --for=condition=Complete --timeout=90s job/first-backup
expect 0 "status shows the backup" 'last backup +[0-9]' q status
first=$(backups)

must "it is to run each minute, and keep one file" helm upgrade quorate "$CHART" -n quorate-system \
	--reuse-values --set 'backup.schedule=* * * * *,backup.keep=1'
must "the controller runs it" wait_for 150 ran_on_schedule
must "it is suspended" ours primary patch cronjob quorate-backup -p '{"spec": {"suspend": true}}'
must "every job has succeeded" wait_for 60 no_job_runs
same "one file is left" 1 "$(backups | wc -l)"
unlike "it is a newer one" "$first" "$(backups)"

# ---- Fetching the file ----

must "a pod of another image mounts the claim" ours primary create -f - <<E
apiVersion: v1
kind: Pod
metadata: {name: fetch}
spec:
  securityContext: {runAsUser: 65532, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
  - name: fetch
    image: localhost/busybox:1
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    volumeMounts: [{name: backups, mountPath: /backups}]
  volumes: [{name: backups, persistentVolumeClaim: {claimName: quorate-backups}}]
E
must "it runs" ours primary wait --for=condition=Ready --timeout=60s pod/fetch
must "kubectl copies the file" ours primary cp "fetch:/backups/$(backups)" "$T/reader/backup.snapshot"
check "the copy verifies" manual how-to/back-up-and-restore 'log verify' 's/[0-9-]+\.snapshot/backup.snapshot/'

# ---- The restore ----

must "the remote loses its volume" recovery 'delete pvc' s/primary/remote/
must "the primary loses its volume" recovery 'delete pvc'
expect 1 "the restore writes a request" 'add --approval order-' \
	recovery $'backup.snapshot --kube-context primary --yes\n'
expect 0 "bob sees the new node" "new node 3 of cluster primary at ${ADDR[primary]}:7700" bob_signs_recovery
expect 0 "the backup is restored" 'The backup is restored' \
	recovery 'backup.snapshot --kube-context primary --yes --approval'
rm "$T"/reader/order-*.pem
must "the new node is ready" node_pod_ready primary
check "its volume gives away no private key" prints_nothing keys_on_volume primary
must "both administrators admit a new node in the remote" typed_approval typed 'approve remote'
two_nodes_ready
same "only the new nodes vote" '[3,4]' "$(voters)"
for c in primary remote; do
	check "the $c's log has a certificate from before" in_log $c cart
	check "a new pod starts there" gets_certificate $c "new-$c"
	check "its CRLs accept the restored node's certificates" wait_for 30 accepted_in $c new-primary
	check "they accept a certificate from before" accepted_in $c cart
	check "they list the one that was revoked" revoked_in $c till
done
must "the job is run again" ours primary create job after-restore --from cronjob/quorate-backup
check "it backs up the restored trust domain" \
	ours primary wait --for=condition=Complete --timeout=90s job/after-restore
finish
