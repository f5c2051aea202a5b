apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "quorate.metadata" . | nindent 2 }}
spec:
  replicas: 1 # a cluster's node is one; its volume is what makes it that node
  serviceName: {{ .Release.Name }}
  # OrderedReady would never replace a pod that is not ready, as one without an
  # identity is, however wrong its configuration was.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "quorate.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "quorate.selector" . | nindent 8 }}
        # Sidecar and ztunnel would need a certificate from this very node.
        sidecar.istio.io/inject: "false"
        istio.io/dataplane-mode: none
      annotations:
        checksum/config: {{ include (print $.Template.BasePath "/config.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ .Release.Name }}
      automountServiceAccountToken: true
      # A node that stops waits until the others vote without it.
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Always would open the keys to the group at each start.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: quorated
        image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
        command: [quorated, --data, /var/lib/quorate/node, --config, /etc/quorate/node.yaml]
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
        ports:
        - name: metrics
          containerPort: 9090
        # Answered from the first second, also by a node that reads a large state
        # or waits for its identity: that one is alive, and not ready.
        livenessProbe:
          httpGet:
            path: /healthz
            port: metrics
          timeoutSeconds: 5
        readinessProbe:
          httpGet:
            path: /readyz
            port: metrics
          periodSeconds: 5
          timeoutSeconds: 5
        resources: {{- toYaml .Values.resources | nindent 10 }}
        volumeMounts:
        - name: data
          mountPath: /var/lib/quorate
        - name: config
          mountPath: /etc/quorate
        {{- if .Values.filesFrom }}
        - name: files
          mountPath: /etc/quorate-files
        {{- end }}
      volumes:
      {{- with .Values.filesFrom }}
      - name: files
        secret:
          secretName: {{ . }}
      {{- end }}
      - name: config
        configMap:
          name: {{ .Release.Name }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- with index $.Values $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      {{- with .Values.storage.className }}
      storageClassName: {{ . }}
      {{- end }}
      resources:
        requests:
          storage: {{ .Values.storage.size }}
