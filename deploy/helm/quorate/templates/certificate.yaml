{{- $name := include "quorate.name" . }}
{{- $namespace := .Release.Namespace }}
{{- with .Values.tls.certManager }}
{{- if .issuerRef -}}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "quorate.metadata" $ | nindent 2 }}
spec:
  secretName: {{ include "quorate.tlsSecret" $ }}
  issuerRef:
    {{- toYaml .issuerRef | nindent 4 }}
  commonName: quorate-node
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  dnsNames:
    - "*.{{ $name }}-peers.{{ $namespace }}.svc"
    - "*.{{ $name }}-peers.{{ $namespace }}.svc.{{ .clusterDomain }}"
    - {{ $name }}
    - {{ $name }}.{{ $namespace }}
    - {{ $name }}.{{ $namespace }}.svc
    - {{ $name }}.{{ $namespace }}.svc.{{ .clusterDomain }}
    {{- range .extraDnsNames }}
    - {{ quote . }}
    {{- end }}
{{- end }}
{{- end }}
