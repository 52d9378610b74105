apiVersion: v2
name: paxos-ext
description: A PostgreSQL cluster with synchronous multi-primary replication
type: application
version: 1.3.0
appVersion: "1.3"
kubeVersion: ">=1.23.0-0"
