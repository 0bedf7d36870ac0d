{{- if .Values.prometheusRule.enabled }}
{{- $job := include "quorate.job" . }}
{{- $spec := .Files.Get "files/alerts.yaml" | fromYaml }}
{{- range $spec.groups }}
{{- range $rule := .rules }}
{{- if eq .alert "QuorateClusterMissing" }}
{{- /* The job is known here, so the alert does not depend on earlier samples. */}}
{{- $_ := set . "expr" (printf "absent(up{job=%q})" $job) }}
{{- else }}
{{- /* Each release alerts only for its own cluster. */}}
{{- $_ := set . "expr" (printf "(%s)\nand on (job) up{job=%q}" (trim .expr) $job) }}
{{- end }}
{{- $_ := set .labels "namespace" $.Release.Namespace }}
{{- with $.Values.prometheusRule.runbookBaseUrl }}
{{- $_ := set $rule.annotations "runbook_url" (print (trimSuffix "/" .) "/" $rule.annotations.runbook_url) }}
{{- end }}
{{- end }}
{{- end -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "quorate.metadata" . | nindent 2 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}
