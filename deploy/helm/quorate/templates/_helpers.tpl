{{- define "quorate.name" -}}
{{- $release := .Release.Name }}
{{- .Values.fullnameOverride | default (contains "quorate" $release | ternary $release (print $release "-quorate")) }}
{{- end }}

{{/* A StatefulSet's selector is immutable, so adding a label here would break every upgrade. */}}
{{- define "quorate.selector" -}}
app.kubernetes.io/name: {{ include "quorate.name" . }}
{{- end }}

{{- define "quorate.metadata" -}}
name: {{ include "quorate.name" . }}
labels:
  {{- include "quorate.selector" . | nindent 2 }}
{{- end }}

{{/* Empty without TLS. */}}
{{- define "quorate.tlsSecret" -}}
{{- if .Values.tls.certManager.issuerRef }}
{{- include "quorate.name" . }}-tls
{{- else }}
{{- .Values.tls.existingSecret }}
{{- end }}
{{- end }}

{{- define "quorate.scheme" -}}
http{{ if include "quorate.tlsSecret" . }}s{{ end }}
{{- end }}

{{- define "quorate.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (.Values.serviceAccount.create | ternary (include "quorate.name" .) "") }}
{{- end }}

{{- define "quorate.job" -}}
{{ .Release.Namespace }}/{{ include "quorate.name" . }}
{{- end }}

{{/* Empty unless pods with empty volumes may form a new cluster. */}}
{{- define "quorate.bootstraps" -}}
{{ if and .Values.bootstrap (not .Values.restore.from) }}true{{ end }}
{{- end }}

{{/* In seconds since 1970. */}}
{{- define "quorate.restoreDeadline" -}}
{{ mustToDate "2006-01-02T15:04:05Z07:00" .Values.restore.deadline | unixEpoch }}
{{- end }}

{{/* After `helm upgrade --reuse-values` from an older chart, the value is absent. */}}
{{- define "quorate.shutdownDelay" -}}
{{ hasKey .Values "shutdownDelaySeconds" | ternary .Values.shutdownDelaySeconds 3 | int }}
{{- end }}

{{/* Empty unless extraVolumeMounts uses the path in (list . PATH). Kubernetes rejects two mounts at one path. */}}
{{- define "quorate.hasExtraMount" -}}
{{ range (first .).Values.extraVolumeMounts }}{{ if eq (clean .mountPath) (last $) }}true{{ end }}{{ end }}
{{- end }}

{{/* The mounts of all containers. A container can append to the list. */}}
{{- define "quorate.mounts" -}}
volumeMounts:
  - {name: data, mountPath: /var/lib/quorate}
  - {name: scratch, mountPath: /mnt}
  {{- /* Setting TMPDIR instead would move a restore's decrypted copy from the data volume to the node's disk. */}}
  {{- if not (include "quorate.hasExtraMount" (list . "/tmp")) }}
  - {name: scratch, mountPath: /tmp}
  {{- end }}
  {{- if include "quorate.tlsSecret" . }}
  - {name: tls, mountPath: /run/quorate/tls, readOnly: true}
  {{- end }}
  {{- if .Values.auth.existingSecret }}
  - {name: auth, mountPath: /run/quorate/auth, readOnly: true}
  {{- end }}
  {{- if .Values.backup.keySecret }}
  - {name: backup-key, mountPath: /run/quorate/backup, readOnly: true}
  {{- end }}
  {{- with .Values.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* What else all containers share. It ends with the env list, so that a container can append to it. */}}
{{- define "quorate.container" -}}
{{- $name := include "quorate.name" . }}
{{- $scheme := include "quorate.scheme" . }}
{{- $members := list }}
{{- range until (int .Values.initialMembers) }}
{{- $members = append $members (printf "%s-%d=%s://%s-%d.$(DOMAIN):2380" $name . $scheme $name .) }}
{{- end -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- with .Values.image.pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
securityContext:
  {{- toYaml .Values.securityContext | nindent 2 }}
envFrom:
  - configMapRef: {name: {{ $name }}-maintenance, optional: true}
  {{- if include "quorate.bootstraps" . }}
  - configMapRef: {name: {{ $name }}-replicas, optional: true}
  {{- end }}
  {{- with .Values.s3.existingSecret }}
  - secretRef: {name: {{ quote . }}}
  {{- end }}
  {{- with .Values.extraEnvFrom }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
env:
  - name: POD_NAME
    valueFrom:
      fieldRef: {fieldPath: metadata.name}
  - name: POD_NAMESPACE
    valueFrom:
      fieldRef: {fieldPath: metadata.namespace}
  - {name: DOMAIN, value: "{{ $name }}-peers.$(POD_NAMESPACE).svc"}
  - {name: SCHEME, value: {{ $scheme }}}
  # The members to bootstrap or restore. Do not extend the list: further pods wait to be added.
  - name: MEMBERS
    value: "{{ join ",\\\n      " $members }}"
  {{- if not (include "quorate.bootstraps" .) }}
  - {name: QUORATE_INITIAL_CLUSTER_STATE, value: existing}
  {{- end }}
  {{- if eq $scheme "https" }}
  - {name: QUORATE_ENDPOINTS, value: "https://$(POD_NAME).$(DOMAIN):2379"}
  - {name: QUORATE_CACERT, value: /run/quorate/tls/ca.crt}
  - {name: QUORATE_CERT, value: /run/quorate/tls/tls.crt}
  - {name: QUORATE_KEY, value: /run/quorate/tls/tls.key}
  {{- end }}
  {{- with .Values.auth.existingSecret }}
  - {name: QUORATE_USER, value: root}
  - name: QUORATE_PASSWORD
    valueFrom:
      secretKeyRef: {name: {{ quote . }}, key: {{ quote $.Values.auth.passwordKey }}}
  {{- end }}
  {{- with .Values.s3.region }}
  - {name: AWS_REGION, value: {{ quote . }}}
  {{- end }}
  {{- with .Values.s3.endpoint }}
  - {name: AWS_ENDPOINT_URL_S3, value: {{ quote . }}}
  {{- end }}
  {{- with .Values.s3.addressing }}
  - {name: QUORATE_BACKUP_S3_ADDRESSING, value: {{ . }}}
  {{- end }}
  {{- with .Values.s3.kmsKeyId }}
  - {name: QUORATE_BACKUP_S3_KMS_KEY_ID, value: {{ quote . }}}
  {{- end }}
  {{- if .Values.backup.keySecret }}
  - {name: QUORATE_BACKUP_KEY_FILE, value: /run/quorate/backup/{{ .Values.backup.keyFile | default "backup.key" }}}
  {{- end }}
  {{- with .Values.extraEnv }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
