# Settings of the quorate service. The keys are the flags of `quorate serve --help`.
# Run `systemctl restart quorate` after a change.
#
# As shipped, this is a single-node cluster that listens only on loopback. For a cluster of several members, fill in
# the "Cluster" section BEFORE the first startup: a node that has started alone remains its own cluster.

# The service can write only below /var/lib/quorate, /var/log/quorate and /run/quorate.
data-dir: /var/lib/quorate/data

## Cluster

# This member's name and addresses. They differ on each machine.
#name: n1
#listen-client-urls: http://10.0.0.1:2379,http://127.0.0.1:2379
#advertise-client-urls: http://10.0.0.1:2379
#listen-peer-urls: http://10.0.0.1:2380

# All members, and a token that distinguishes this cluster from others. They are the same on each machine.
#initial-cluster: n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380
#initial-cluster-token: production

# Use "existing" for a member that is added to a running cluster.
#initial-cluster-state: new

## TLS

# Without TLS and authentication, anyone who can reach the ports can read and write all keys.
# `quorate cert` creates these files. The user "quorate" must be able to read them. Change the URLs above to https.
#cert-file: /etc/quorate/certs/node-n1.crt
#key-file: /etc/quorate/certs/node-n1.key
#trusted-ca-file: /etc/quorate/certs/ca.crt
#client-cert-auth: true
#peer-cert-file: /etc/quorate/certs/node-n1.crt
#peer-key-file: /etc/quorate/certs/node-n1.key
#peer-trusted-ca-file: /etc/quorate/certs/ca.crt
#peer-client-cert-auth: true
#peer-cert-allowed-cn: quorate-node

## Storage

# The size limit of the store. The default is half of the data directory's file system, and at least 2 GiB.
#quota-backend-bytes: 8GiB

# The memory to plan with, if other services share this machine. The default is the unit's limit, or physical memory.
#memory-limit-bytes: 2GiB

# The cache for values read from disk, in addition to the page cache.
#value-cache-bytes: 8MiB

# How often all stored data is verified in the background.
#scrub-interval: 24h

# Bytes per second for sending snapshots to members that catch up.
#snapshot-send-rate: 128MiB

# Keep old revisions for exactly this long, even if space runs out. If it is not set, they are kept for an hour, for up
# to a week in a quiet store, and for less when space is low. For example:
#auto-compaction-retention: 24h

# Scheduled backups. For a directory on another disk, add ReadWritePaths=DIR with `systemctl edit quorate`.
# For s3://BUCKET/PREFIX, add an EnvironmentFile= with the AWS_* variables instead.
#backup-dir: /var/lib/quorate/backups
#backup-interval: 1h
#backup-keep: 24
#backup-gzip: false

# Also saves the changes between backups, so that a restore loses only seconds. Run `quorate snapshot merge` before it.
#backup-changes-interval: 10s

# Encrypts the backups. Create one key with `openssl rand -hex 32`, and copy it to each member, where only root and the
# user "quorate" should be able to read it. Keep another copy elsewhere: without the key, the backups are lost.
#backup-key-file: /etc/quorate/backup.key

## Monitoring

# The log goes to the journal: `journalctl -u quorate`.
#log-level: info

# A separate port for /metrics and the health checks.
#listen-metrics-urls: http://127.0.0.1:2381

# A record of admin requests and denied requests.
#audit-log: /var/log/quorate/audit.log
