# For clients: it leads to the nodes that can write.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "paxos.labels" . | nindent 4 }}
spec:
  selector: {{- include "paxos.selector" . | nindent 4 }}
  ports:
    - {name: postgresql, port: 5432}
---
# For the nodes, which must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "paxos.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "paxos.selector" . | nindent 4 }}
  ports:
    - {name: postgresql, port: 5432}
