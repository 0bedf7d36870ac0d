apiVersion: v2
name: quorate
description: A Raft key/value store that speaks etcd's v3 API
type: application
version: 0.3.0
appVersion: 0.3.0
