{{- /* Before the number of pods changes, the members do: voters without a pod would count against the majority. */}}
{{- $name := include "varve.name" . }}
{{- $wanted := int .Values.nodes.replicas }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" $wanted | max (include "varve.founders" .) | int }}
{{- $steps := list }}
{{- range untilStep $running $wanted 1 }}
{{- $host := printf "%s-%d.%s-nodes" $name . $name }}
{{- $steps = append $steps (printf "varve cluster add %s-%d --client-address %s:4520 --peer-address %s:4521 --deadline 120" $name . $host $host) }}
{{- end }}
{{- range untilStep $wanted $running 1 }}
{{- $steps = prepend $steps (printf "varve cluster remove %s-%d --deadline 120" $name .) }}
{{- end }}
{{- if $steps }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-members
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 1
  template:
    metadata:
      labels: {{ include "varve.podLabels" (list . "varve.io/client: 'true'") }}
    spec: {{- include "varve.errand" (list . (join "; " $steps)) | nindent 6 }}
{{- end }}
