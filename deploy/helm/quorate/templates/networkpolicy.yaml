{{- if .Values.networkPolicy.enabled -}}
# Users and roles do not protect the peer port, so only members may reach it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "quorate.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
  ingress:
    - ports: [{port: metrics}]
    - ports: [{port: client}]
      {{- with .Values.networkPolicy.clients }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports: [{port: client}, {port: peer}]
      from:
        - podSelector:
            matchLabels:
              {{- include "quorate.selector" . | nindent 14 }}
{{- end }}
