{{- if .Values.housekeeping }}
{{- $steps := list }}
{{- range list "presence/ --max-age 1h --newest-per-key" "_varve/tokens --max-age 30d" "'$projection/' --max-count 1000" }}
{{- $steps = append $steps (printf "varve rule set --prefix %s --yes --deadline 120" .) }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "varve.name" . }}-housekeeping
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 3
  template:
    metadata:
      labels: {{ include "varve.podLabels" (list . "varve.io/client: 'true'") }}
    spec: {{- include "varve.errand" (list . (join "; " $steps)) | nindent 6 }}
{{- end }}
