apiVersion: v2
name: paxos-ext
description: A PostgreSQL cluster with synchronous multi-primary replication
type: application
version: 1.5.0
appVersion: "1.5"
kubeVersion: ">=1.23.0-0"
