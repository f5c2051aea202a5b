{{- /* Prints "true" for a host name, an IPv4 address or an IPv6 address (RFC 4291, 2.2). */}}
{{- define "quorate.isHost" -}}
{{- $octet := "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])" }}
{{- $ipv4 := printf "%s([.]%s){3}" $octet $octet }}
{{- if contains ":" . }}
{{- $hex := regexReplaceAll (printf ":%s$" $ipv4) . ":0:0" }}
{{- $groups := "[0-9A-Fa-f]{1,4}(:[0-9A-Fa-f]{1,4})*" }}
{{- $count := regexFindAll "[^:]+" $hex -1 | len }}
{{- if eq $count 8 }}
{{- regexMatch (printf "^%s$" $groups) $hex }}
{{- else }}
{{- and (lt $count 8) (regexMatch (printf "^(%s)?::(%s)?$" $groups $groups) $hex) }}
{{- end }}
{{- else if regexMatch "^[0-9.]+$" . }}
{{- regexMatch (printf "^%s$" $ipv4) . }}
{{- else }}
{{- regexMatch "^[A-Za-z0-9.-]+$" . }}
{{- end }}
{{- end }}

{{- /* Checks that need a clearer message than values.schema.json can give. */}}
{{- define "quorate.check" -}}
{{- $v := .Values }}
{{- if and (hasKey $v "enabled") (not $v.enabled) }}
{{- fail (printf "enabled=false has no effect on its own: add \"condition: %s.enabled\" to this dependency in the parent's Chart.yaml" .Chart.Name) }}
{{- else if and .Chart.IsRoot (not (and $v.trustDomain $v.cluster)) }}
{{- fail (printf "trustDomain and cluster are required, for example: helm install %s CHART --namespace %s --create-namespace --set trustDomain=corp.example,cluster=east" .Release.Name .Release.Namespace) }}
{{- else if not (and $v.trustDomain $v.cluster) }}
{{- fail (printf "trustDomain and cluster are required, for example: --set %s.trustDomain=corp.example,%s.cluster=east" .Chart.Name .Chart.Name) }}
{{- else if not (regexMatch "^[a-z0-9._-]{1,255}$" $v.trustDomain) }}
{{- fail (printf "trustDomain %q is invalid: use at most 255 lowercase letters, digits, dots, - and _" $v.trustDomain) }}
{{- else if not (regexMatch "^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$" $v.cluster) }}
{{- fail (printf "cluster %q is not a DNS label: use at most 63 lowercase letters, digits and -, and start and end with a letter or digit" $v.cluster) }}
{{- else if and $v.address (ne (include "quorate.isHost" $v.address) "true") }}
{{- fail (printf "address %q is not a host name or an IP address; leave out the port, and set it in the value ports" $v.address) }}
{{- else if and (eq $v.service.type "NodePort") (not $v.address) }}
{{- fail "service.type=NodePort requires an address: add --set address=HOST, where HOST is a machine in this cluster that the other clusters can reach" }}
{{- else if and (eq $v.service.type "NodePort") $v.service.loadBalancerSourceRanges }}
{{- fail "service.loadBalancerSourceRanges requires service.type=LoadBalancer: with NodePort, restrict the sources in the machines' firewall" }}
{{- else if and $v.fullnameOverride (not (regexMatch "^[a-z]([a-z0-9-]{0,50}[a-z0-9])?$" $v.fullnameOverride)) }}
{{- /* 52: the StatefulSet controller appends 11 characters to make a label value. */}}
{{- fail (printf "fullnameOverride %q is invalid: use at most 52 lowercase letters, digits and -, start with a letter, and end with a letter or digit" $v.fullnameOverride) }}
{{- else if and $v.image.digest (not (regexMatch "^(sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128})$" $v.image.digest)) }}
{{- fail (printf "image.digest %q is invalid: use sha256: and 64 lowercase hexadecimal digits, as `make image` prints it" $v.image.digest) }}
{{- else if and (include "quorate.federationPorts" .) (ne (include "quorate.isHost" (($v.federation).host | default "")) "true") }}
{{- fail "federation.host must be the host name or IP address at which other trust domains reach the bundle endpoint, without a port" }}
{{- else if and $v.witness ($v.federation).spiffe }}
{{- fail "federation.spiffe cannot be combined with witness: a witness node has no issuer for the endpoint's certificate" }}
{{- else if and (eq $v.service.type "NodePort") ($v.federation).loadBalancerSourceRanges }}
{{- fail "federation.loadBalancerSourceRanges requires service.type=LoadBalancer: with NodePort, restrict the sources in the machines' firewall" }}
{{- else if and (include "quorate.federationPorts" .) (eq $v.service.type "LoadBalancer") $v.service.annotations (not (or ($v.federation).annotations ($v.federation).loadBalancerSourceRanges $v.service.loadBalancerSourceRanges)) }}
{{- /* They are not inherited, because they may name the other Service's address. */}}
{{- fail "service.annotations do not apply to the bundle endpoint's load balancer, so it may be public: set federation.annotations or federation.loadBalancerSourceRanges" }}
{{- else if and $v.protocolsOnly $v.ambient }}
{{- fail "protocolsOnly cannot be combined with ambient: a ztunnel that uses this node needs the roots and CRLs that it writes" }}
{{- else if and $v.ztunnelNamespace (not $v.ambient) }}
{{- fail "ztunnelNamespace has no effect without ambient mode: add --set ambient=true" }}
{{- else if and $v.witness (or $v.remoteReader $v.remoteClusters) }}
{{- fail "remoteReader and remoteClusters have no effect on a witness node, which issues no certificates: remove them" }}
{{- else if and ($v.denyRules).enabled (or $v.witness $v.protocolsOnly (eq (toString $v.istiod) "false")) }}
{{- fail "denyRules.enabled cannot be combined with witness, protocolsOnly or istiod=false: set it in the clusters whose nodes serve an istiod" }}
{{- else if and $v.remoteReader (not (or $v.ambient $v.tokenReview ($v.denyRules).enabled)) }}
{{- fail "remoteReader would grant nothing: add --set ambient=true, tokenReview=true or denyRules.enabled=true" }}
{{- else if and ($v.sealKey).secretName ($v.sealKey).volume }}
{{- fail "sealKey.secretName cannot be combined with sealKey.volume: remove one of them" }}
{{- else if and (or ($v.sealKey).key ($v.sealKey).previousKey ($v.sealKey).moveToVolume) (not (include "quorate.sealVolume" .)) }}
{{- fail "sealKey does not say where the key is: set sealKey.secretName or sealKey.volume" }}
{{- else if not (kindIs "slice" (($v.config).api_addresses | default list)) }}
{{- fail "config.api_addresses must be a list, for example: --set 'config.api_addresses={ca.corp.example}'" }}
{{- end }}
{{- $ports := include "quorate.ports" . | fromYaml }}
{{- $uses := dict "9090" "the metrics port" (add1 $ports.mesh | toString) "the snapshot port (ports.mesh + 1)" }}
{{- range $name, $port := $ports }}
{{- $_ := set $uses (toString $port) (printf "ports.%s" $name) }}
{{- end }}
{{- range $name, $port := include "quorate.federationPorts" . | fromYaml }}
{{- $key := printf "config.federation.%s_port" $name }}
{{- with get $uses (toString $port) }}
{{- fail (printf "%s and the https_%s bundle endpoint are both %v: set %s to a free port" . $name $port $key) }}
{{- end }}
{{- $_ := set $uses (toString $port) $key }}
{{- end }}
{{- range $name, $remote := $v.remoteClusters }}
{{- if eq $name $v.cluster }}
{{- fail (printf "remoteClusters has %s, which is this cluster: list only the others" $name) }}
{{- else if and $remote.ztunnelNamespace (not (dig "ambient" $v.ambient $remote)) }}
{{- fail (printf "remoteClusters.%s.ztunnelNamespace has no effect without ambient mode: add --set remoteClusters.%s.ambient=true" $name $name) }}
{{- end }}
{{- end }}
{{- /* Not at an upgrade: the node has registered its list by then, and keeps it. */}}
{{- range $name := ($v.config).api_addresses }}
{{- $name = toString $name }}
{{- if and $.Release.IsInstall (contains ":" $name) (ne (include "quorate.isHost" $name) "true") }}
{{- fail (printf "config.api_addresses has %q, which is not a host name or an IP address; leave out the port" $name) }}
{{- end }}
{{- end }}
{{- range $key := list "namespaceOverride" "ztunnelNamespace" }}
{{- with index $v $key }}
{{- if not (regexMatch "^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$" .) }}
{{- fail (printf "%s %q is not a namespace name: use at most 63 lowercase letters, digits and -, and start and end with a letter or digit" $key .) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $key, $_ := include "quorate.podLabels" . | fromYaml }}
{{- if hasKey ($v.podLabels | default dict) $key }}
{{- fail (printf "podLabels cannot set %s: the chart uses this label to select the pod or to keep it out of the mesh" $key) }}
{{- end }}
{{- end }}
{{- range list "trust_domain" "cluster" "listen" "advertise" "role" "ports" }}
{{- if hasKey ($v.config | default dict) . }}
{{- fail (printf "config.%s cannot be set: the chart generates this key from its top-level values; see helm show values" .) }}
{{- end }}
{{- end }}
{{- end }}
