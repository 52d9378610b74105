{{- /*
Renders nothing, but fails an upgrade that would cost the majority.

Kubernetes replaces the pods from the highest number down, and waits for each to become ready.  It does not look at the
lower ones.  So a pod that is not ready matters only below one that is, and an upgrade can repair a failed one.
The force names a revision, because Helm keeps values for later upgrades.
*/ -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if and $set (ne (int .Values.forceRevision) .Release.Revision) }}
  {{- $replicas := int .Values.replicas }}
  {{- $force := printf "To accept an outage, add --set forceRevision=%d." .Release.Revision }}
  {{- $down := list }}
  {{- $downBelowReady := list }}
  {{- range $i := until (int $set.spec.replicas) }}
    {{- $name := printf "%s-%d" $.Release.Name $i }}
    {{- $pod := lookup "v1" "Pod" $.Release.Namespace $name | default dict }}
    {{- $ready := false }}
    {{- range dig "status" "conditions" list $pod }}
      {{- if and (eq .type "Ready") (eq .status "True") }}
        {{- $ready = not (dig "metadata" "deletionTimestamp" "" $pod) }}
      {{- end }}
    {{- end }}
    {{- if and $ready (ge $i $replicas) }}
      {{- fail (printf "pod %s is still a member. Run \"paxosctl remove %s\" in another pod first. %s" $name $name $force) }}
    {{- else if $ready }}
      {{- $downBelowReady = $down }}
    {{- else }}
      {{- $down = append $down $name }}
    {{- end }}
  {{- end }}
  {{- $voters := min $replicas $set.spec.replicas }}
  {{- if and $downBelowReady (le (sub $voters (add1 (len $downBelowReady))) (div $voters 2)) }}
    {{- fail (printf "the upgrade would stop a pod that the majority needs, because these are not ready: %s. Repair them first. %s" (join ", " $downBelowReady) $force) }}
  {{- end }}
{{- end }}
