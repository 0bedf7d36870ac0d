{{/* The rules that values.schema.json cannot express, or not with a useful message. */}}
{{- define "quorate.validate" -}}
{{- $name := include "quorate.name" . }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" $name) }}
{{- fail (printf "The name %q must be a DNS label of at most 52 characters. Set fullnameOverride." $name) }}
{{- end }}

{{- with .Values }}
{{- if and .replicas (lt (int .replicas) (int .initialMembers)) }}
{{- fail (print "replicas is less than initialMembers, but a bootstrap or restore needs them all. A running cluster "
  "can lose its quorum unless you remove members first: follow docs/operations/kubernetes.md#scaling-down. "
  "For a new installation, see docs/operations/kubernetes.md#installing.") }}
{{- end }}
{{- if and .tls.existingSecret .tls.certManager.issuerRef }}
{{- fail "Set only one of tls.existingSecret and tls.certManager.issuerRef." }}
{{- end }}
{{- if and .tls.clientCertAuth (not (include "quorate.tlsSecret" $)) }}
{{- fail "tls.clientCertAuth needs tls.existingSecret or tls.certManager.issuerRef." }}
{{- end }}
{{- if and .serviceAccount.annotations (not .serviceAccount.create) }}
{{- fail "serviceAccount.annotations needs serviceAccount.create. Annotate an existing account yourself." }}
{{- end }}
{{- if and .prometheusRule.enabled (not .podMonitor.enabled) }}
{{- fail "prometheusRule.enabled needs podMonitor.enabled, because the rules select the PodMonitor's job." }}
{{- end }}
{{- if hasKey .podLabels "app.kubernetes.io/name" }}
{{- fail "podLabels cannot set app.kubernetes.io/name, which is the selector. Set fullnameOverride." }}
{{- end }}

{{- if and (hasSuffix ".gpg" (.restore.from | default "")) (not .backup.keySecret) }}
{{- fail "restore.from is encrypted, so it needs backup.keySecret. See docs/operations/kubernetes.md#encrypting-backups." }}
{{- end }}
{{- if .restore.from }}
{{- $example := dateInZone "2006-01-02T15:04:05Z" (dateModify "1h" now) "UTC" }}
{{- $latest := dateModify "24h" now | unixEpoch | int64 }}
{{- if or (not .restore.deadline) (gt (include "quorate.restoreDeadline" $ | int64) $latest) }}
{{- fail (print "restore.from needs a restore.deadline within the next 24 hours, such as " $example
  ", so that a later loss of the volumes does not silently bring back this backup.") }}
{{- end }}
{{- end }}
{{- end }}

{{- /* lookup finds nothing in `helm template`. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $flag := printf "--listen-peer-urls=%s://" (include "quorate.scheme" $) }}
{{- if not (or (contains $flag (toJson .spec)) (lookup "v1" "ConfigMap" $.Release.Namespace (print $name "-maintenance"))) }}
{{- fail "A rolling update cannot turn TLS on or off. See docs/operations/kubernetes.md#tls-and-authentication." }}
{{- end }}

{{- /* Only members are ready. With no replicas, the whole cluster is stopped on purpose. */}}
{{- if $.Values.replicas }}
{{- range untilStep (int $.Values.replicas) (int .spec.replicas) 1 }}
{{- $pod := printf "%s-%d" $name . }}
{{- range dig "status" "conditions" list (lookup "v1" "Pod" $.Release.Namespace $pod) }}
{{- if and (eq .type "Ready") (eq .status "True") }}
{{- fail (print "Lowering replicas would stop " $pod ", which is still a member and counts toward the quorum. "
  "Follow docs/operations/kubernetes.md#scaling-down. If you have just removed it, retry once its pod is not ready.") }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
