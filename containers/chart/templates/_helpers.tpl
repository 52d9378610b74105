{{- define "paxos.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "paxos.labels" -}}
{{ include "paxos.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "paxos.peers" -}}
{{- range $i := until (int .Values.replicas) -}}
{{ if $i }},{{ end }}{{ $.Release.Name }}-{{ $i }}.{{ $.Release.Name }}-nodes.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
{{- end }}
{{- end }}

{{- define "paxos.serviceNames" -}}
{{- $short := printf "%s.%s" .Release.Name .Release.Namespace -}}
{{ concat (list .Release.Name $short (printf "%s.svc" $short) (printf "%s.svc.%s" $short .Values.clusterDomain)) .Values.extraNames | join "," }}
{{- end }}

{{- define "paxos.apart" -}}
topologyKey: {{ .Values.topologyKey | quote }}
labelSelector:
  matchLabels: {{- include "paxos.selector" . | nindent 4 }}
{{- end }}
