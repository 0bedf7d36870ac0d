# Turns on every part of the Helm chart, for `helm lint` and kube-apiserver.
image: {tag: "1.0", pullPolicy: Always}
imagePullSecrets: [{name: pull}]
replicas: 5
bootstrap: false
persistence: {storageClass: fast}
tls:
  certManager:
    issuerRef: {kind: ClusterIssuer, name: internal-ca}
    extraDnsNames: [store.example.com]
  clientCertAuth: true
auth: {existingSecret: root}
s3: {region: eu-west-1, endpoint: "https://s3.example.com", addressing: virtual, kmsKeyId: alias/a, existingSecret: s3}
backup: {url: s3://backups/prod, keepDaily: 7, keepWeekly: 4, keySecret: backup-key, keyFile: prod.key,
  changesInterval: 10s}
restore: {from: s3://backups/prod/one.db.gz, deadline: "2020-01-01T00:00:00Z"}
serviceAccount:
  annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/backup"}
service: {type: LoadBalancer, annotations: {team: shop}}
zoneSpread: {whenUnsatisfiable: DoNotSchedule}
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {team: shop}}}
nodeSelector: {disk: ssd}
tolerations: [{key: storage, operator: Exists}]
priorityClassName: high
networkPolicy:
  clients: [{podSelector: {matchLabels: {team: shop}}}]
podMonitor: {enabled: true, labels: {release: prometheus}}
prometheusRule: {enabled: true, labels: {release: prometheus}, runbookBaseUrl: "https://example.com/quorate/"}
podLabels: {team: shop}
podAnnotations: {team: shop}
extraArgs: [--auto-compaction-retention=24h]
extraEnv: [{name: QUORATE_LOG_FORMAT, value: json}]
extraEnvFrom: [{configMapRef: {name: settings}}]
extraVolumes: [{name: jwt, secret: {secretName: jwt}}]
extraVolumeMounts: [{name: jwt, mountPath: /run/jwt}]
