apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "paxos.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  # No pod becomes ready alone.  Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "paxos.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "paxos.selector" . | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      # A Service named "postgres" or "paxos" would add variables with these prefixes.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds 60 }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        # Changing all files at each start could make the volume look like a copy, which is quarantined.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {{ include "paxos.apart" . | indent 14 | trim }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{- include "paxos.apart" . | nindent 16 }}
          {{- end }}
      containers:
        - name: postgres
          image: {{ required "set image to one that is built from containers/Containerfile" .Values.image | quote }}
          args:
            - postgres
            {{- range $name, $value := .Values.settings }}
            {{- /* Helm reads numbers as floats, and would print a million as 1e+06. */}}
            - {{ printf "--%s=%s" $name (ternary (toString $value) (toJson $value) (kindIs "string" $value)) | replace "$" "$$" | quote }}
            {{- end }}
          env:
            - {name: PAXOS_PEERS, value: {{ include "paxos.peers" . | quote }}}
            - {name: PAXOS_SECRET_FILE, value: /secrets/cluster}
            - {name: PAXOS_SERVICE_NAMES, value: {{ include "paxos.serviceNames" . | quote }}}
            - {name: PAXOS_DRAIN_SECONDS, value: {{ .Values.drainSeconds | quote }}}
            - {name: POSTGRES_DB, value: {{ .Values.database | quote }}}
            - {name: POSTGRES_USER, value: {{ .Values.owner | quote }}}
            - {name: POSTGRES_PASSWORD_FILE, value: /secrets/password}
            - {name: POSTGRES_INITDB_ARGS, value: --locale=C.UTF-8}
            - {name: PGDATA, value: /volume/data}
            - {name: PGDATABASE, value: {{ .Values.database | quote }}}
            - {name: PGUSER, value: {{ .Values.owner | quote }}}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: postgresql, containerPort: 5432}
          # Initialization scripts and crash recovery get an hour.
          startupProbe:
            exec: {command: [paxosctl, probe, startup]}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 1800
          livenessProbe:
            exec: {command: [paxosctl, probe, liveness]}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          # An election must not take all nodes out of the Service.
          readinessProbe:
            exec: {command: [paxosctl, probe, readiness]}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 3
          # The Service needs a moment to stop sending clients, which a draining node would turn away.
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: volume, mountPath: /volume}
            - {name: secrets, mountPath: /secrets, readOnly: true}
            - {name: socket, mountPath: /var/run/postgresql}
            - {name: tmp, mountPath: /tmp}
            - {name: shm, mountPath: /dev/shm}
            {{- if .Values.initScripts }}
            - {name: scripts, mountPath: /docker-entrypoint-initdb.d, readOnly: true}
            {{- end }}
      volumes:
        - name: secrets
          secret: {secretName: {{ .Values.secretName | default .Release.Name | quote }}, defaultMode: 0440}
        - {name: socket, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: shm, emptyDir: {medium: Memory}}
        {{- if .Values.initScripts }}
        - {name: scripts, configMap: {name: {{ .Values.initScripts | quote }}}}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: volume
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size | quote }}}
