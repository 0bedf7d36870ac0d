# docs/operations/kubernetes.md has the procedures that use these values.

# The name of the objects. By default it is the release name, followed by "-quorate" unless it contains that word.
fullnameOverride: ""

image:
  # Build the image from deploy/Containerfile, and push it to your registry.
  repository: quorate
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: ""
imagePullSecrets: []

# The number of pods. Changing it does not change the cluster's membership, so remove members before you lower it.
replicas: 3
# How many of the pods bootstrap or restore the cluster. Further pods wait to be added. Do not raise it to scale up.
initialMembers: 3
# Set this to false once the cluster runs, so that pods with empty volumes never form a new, empty cluster.
bootstrap: true

# `helm upgrade` alone cannot change these: see "Growing the volumes". The store quota is half of the volume.
persistence:
  size: 10Gi
  storageClass: ""

# Keys are held in memory, and puts stop before they outgrow the limit.
resources:
  requests: {cpu: 250m, memory: 512Mi}
  limits: {memory: 4Gi}

# Either existingSecret or certManager.issuerRef turns on TLS for clients and mutual TLS for peers.
tls:
  # A Secret with tls.crt, tls.key and ca.crt.
  existingSecret: ""
  certManager:
    # An issuer that provides ca.crt, such as {kind: ClusterIssuer, name: internal-ca}.
    issuerRef: {}
    clusterDomain: cluster.local
    extraDnsNames: []
  # Require client certificates from the same CA. Their common name is the user, so the CA can grant root access.
  clientCertAuth: false

auth:
  # A Secret with the password of the user root. Setting it enables authentication; removing it does not disable it.
  existingSecret: ""
  passwordKey: password

# For both backups and restores.
s3:
  region: ""
  # The URL of storage other than Amazon S3.
  endpoint: ""
  # path or virtual. The default is path only for a custom endpoint.
  addressing: ""
  # The key for SSE-KMS. Without it, the bucket's default encryption applies.
  kmsKeyId: ""
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. For workload identity, use serviceAccount instead.
  existingSecret: ""

backup:
  # s3://BUCKET/PREFIX turns on scheduled backups. Give each cluster its own prefix.
  url: ""
  interval: 1h
  # Also save the changes between backups this often, such as 10s, so that a restore loses only seconds.
  changesInterval: ""
  keep: 24
  # Also keep the last backup of this many days and weeks.
  keepDaily: 0
  keepWeekly: 0
  gzip: true
  # A Secret with the key that encrypts backups, and decrypts them for a restore. Keep a copy outside the cluster:
  # without it, the backups are lost.
  keySecret: ""
  # The name of the key in that Secret.
  keyFile: backup.key

restore:
  # The URL of one backup in S3. Initial members with empty volumes restore it. Setting it also turns bootstrap off.
  from: ""
  # Required with from: a UTC time within the next 24 hours, as YYYY-MM-DDThh:mm:ssZ. No restore begins after it.
  deadline: ""
  # Must exceed the number of revisions since the backup, including the bumps of earlier restores of it.
  bumpRevision: 1000000000

serviceAccount:
  create: true
  # By default, the name of the other objects or, without create, the namespace's default account.
  name: ""
  # For workload identity, such as eks.amazonaws.com/role-arn.
  annotations: {}

service:
  type: ClusterIP
  annotations: {}

# How long a terminating pod keeps serving, so that new connections go to the others before its port closes. Raise it if
# your load balancer needs longer to notice. The pod's grace period is 30 seconds more.
shutdownDelaySeconds: 3

zoneSpread:
  enabled: true
  # DoNotSchedule leaves a pod pending if it would unbalance the zones.
  whenUnsatisfiable: ScheduleAnyway
# By default, members prefer separate machines.
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

podDisruptionBudget:
  enabled: true

networkPolicy:
  enabled: true
  # The NetworkPolicy peers that may reach the client port. The default is everyone.
  clients: []

# These two need the Prometheus Operator. Give them the labels that your Prometheus selects.
podMonitor:
  enabled: false
  labels: {}
  interval: 15s
prometheusRule:
  enabled: false
  labels: {}
  # The address of your copy of the repository, which is put before each runbook_url.
  runbookBaseUrl: ""

podLabels: {}
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# Further flags of `quorate serve`, such as --auto-compaction-retention=24h.
extraArgs: []
# These apply to all containers, in the format of a pod spec.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
