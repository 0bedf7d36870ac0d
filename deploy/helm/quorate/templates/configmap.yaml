{{- if and (include "quorate.bootstraps" .) (gt (int .Values.replicas) (int .Values.initialMembers)) -}}
# The number of pods that must respond before a bootstrap. In the pod template, it would restart all pods on scaling.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}-replicas
  labels:
    {{- include "quorate.selector" . | nindent 4 }}
data:
  POD_COUNT: {{ int .Values.replicas | quote }}
{{- end }}
