{{- include "quorate.validate" . }}
{{- $name := include "quorate.name" . }}
{{- $scheme := include "quorate.scheme" . }}
{{- $ownHosts := and (eq $scheme "https") (not (include "quorate.hasExtraMount" (list . "/etc/hosts"))) }}
{{- $shutdownDelay := include "quorate.shutdownDelay" . | int -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "quorate.metadata" . | nindent 2 }}
spec:
  serviceName: {{ $name }}-peers
  # Changing this number does not change the cluster's membership. See docs/operations/kubernetes.md.
  replicas: {{ int .Values.replicas }}
  # Bootstrap needs all members. By default, Kubernetes would wait for the first to be ready before starting the second.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "quorate.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- merge (dict "kubectl.kubernetes.io/default-container" "quorate") .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      {{- with include "quorate.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The preStop hook counts toward this, so the member itself keeps the usual 30 seconds.
      terminationGracePeriodSeconds: {{ add $shutdownDelay 30 }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" "affinity" }}
      {{- with get $.Values $field }}
      {{- dict $field . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- if not .Values.affinity }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "quorate.selector" . | nindent 20 }}
      {{- end }}
      {{- if .Values.zoneSpread.enabled }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zoneSpread.whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              {{- include "quorate.selector" . | nindent 14 }}
      {{- end }}
      containers:
        - name: quorate
          {{- include "quorate.mounts" . | nindent 10 }}
            {{- if $ownHosts }}
            - {name: quorate-hosts, mountPath: /etc/hosts, subPath: hosts, readOnly: true}
            {{- end }}
          {{- include "quorate.container" . | nindent 10 }}
            # Unlike the flag, this variable does not stop an image that lacks the setting.
            - {name: ETCD_RESTORE_WAITS_FOR_ALL, value: "true"}
          {{- if include "quorate.bootstraps" . }}
          command:
            {{- list "sh" "-c" (.Files.Get "files/start.sh") "start.sh" | toYaml | nindent 12 }}
          {{- end }}
          args:
            - serve
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/quorate/data
            - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
            - --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls={{ $scheme }}://$(POD_NAME).$(DOMAIN):2379
            - --initial-advertise-peer-urls={{ $scheme }}://$(POD_NAME).$(DOMAIN):2380
            - --initial-cluster=$(MEMBERS)
            - --initial-cluster-token={{ $name }}-$(POD_NAMESPACE)
            {{- if eq $scheme "https" }}
            - --cert-file=/run/quorate/tls/tls.crt
            - --key-file=/run/quorate/tls/tls.key
            {{- if .Values.tls.clientCertAuth }}
            - --trusted-ca-file=/run/quorate/tls/ca.crt
            - --client-cert-auth
            {{- end }}
            - --peer-cert-file=/run/quorate/tls/tls.crt
            - --peer-key-file=/run/quorate/tls/tls.key
            - --peer-trusted-ca-file=/run/quorate/tls/ca.crt
            - --peer-client-cert-auth
            # The CA may sign other workloads too, so a peer needs a certificate for this cluster's pod names.
            - --peer-cert-allowed-hostname=$(POD_NAME).$(DOMAIN)
            # Matching its address to that wildcard would depend on reverse DNS, which lags behind new pods.
            - --peer-skip-client-san-verification
            {{- end }}
            {{- if .Values.auth.existingSecret }}
            # An empty file stops startup, whereas an empty variable would leave authentication off.
            - --root-password-file=/run/quorate/auth/{{ .Values.auth.passwordKey }}
            {{- end }}
            {{- with .Values.backup }}
            {{- if .url }}
            - {{ print "--backup-dir=" .url | quote }}
            - --backup-interval={{ .interval }}
            {{- with .changesInterval }}
            - --backup-changes-interval={{ . }}
            {{- end }}
            - --backup-keep={{ int .keep }}
            - --backup-keep-daily={{ int .keepDaily }}
            - --backup-keep-weekly={{ int .keepWeekly }}
            - --backup-gzip={{ .gzip }}
            {{- end }}
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # The probes use the metrics port, so they keep working when the client port requires certificates.
          # /livez does not need a quorum: restarting a member would not bring the others back.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          {{- if $shutdownDelay }}
          # The member keeps serving until kube-proxy has stopped sending it new connections.
          # The built-in sleep action would need Kubernetes 1.30.
          lifecycle:
            preStop:
              exec:
                command: [sleep, {{ quote $shutdownDelay }}]
          {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
      initContainers:
        # A pod that starts while the ConfigMap {{ $name }}-maintenance exists waits here, so that offline commands such
        # as a restore can use its volume.
        - name: maintenance
          {{- include "quorate.mounts" . | nindent 10 }}
            {{- if $ownHosts }}
            - {name: quorate-hosts, mountPath: /run/quorate/etc}
            {{- end }}
          {{- include "quorate.container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              {{- if $ownHosts }}
              # With TLS, commands in this pod reach its member by the name in the certificate. DNS caches the previous
              # pod's address for that name, and the kubelet's hosts file has it only with the cluster's domain.
              sed "s/$POD_NAME.$DOMAIN/& &/" /etc/hosts > /run/quorate/etc/hosts
              {{- end }}
              if [ -n "$MAINTENANCE" ]; then trap "exit 1" TERM; sleep infinity & wait; exit 1; fi
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
        {{- if .Values.restore.from }}
        - name: restore
          {{- include "quorate.mounts" . | nindent 10 }}
          {{- include "quorate.container" . | nindent 10 }}
            - {name: RESTORE_FROM, value: {{ quote .Values.restore.from }}}
            - {name: RESTORE_DEADLINE, value: {{ include "quorate.restoreDeadline" . | quote }}}
            - {name: RESTORE_BUMP, value: {{ int64 .Values.restore.bumpRevision | quote }}}
          command:
            {{- list "sh" "-c" (.Files.Get "files/restore.sh") | toYaml | nindent 12 }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
        {{- end }}
      volumes:
        - {name: scratch, emptyDir: {}}
        {{- if $ownHosts }}
        - {name: quorate-hosts, emptyDir: {}}
        {{- end }}
        {{- with include "quorate.tlsSecret" . }}
        - name: tls
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with .Values.auth.existingSecret }}
        - name: auth
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with .Values.backup.keySecret }}
        - name: backup-key
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
