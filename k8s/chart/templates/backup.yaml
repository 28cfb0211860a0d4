{{- if .Values.backup.target }}
{{- $name := include "varve.name" . }}
{{- $backup := .Values.backup }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
spec:
  schedule: {{ quote $backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {{ include "varve.podLabels" (list . "varve.io/client: 'true'") }}
        spec:
          restartPolicy: Never
          {{- include "varve.pod" . | nindent 10 }}
          {{- include "varve.placement" .Values.nodes | indent 10 }}
          {{- with $backup.serviceAccountName }}
          serviceAccountName: {{ quote . }}
          {{- end }}
          containers:
            - name: backup
              {{- include "varve.container" . | nindent 14 }}
              {{- $args := list "backup" $backup.target }}
              {{- /* The command refuses a flag that is given twice. */}}
              {{- range list (list "--keep-days" (toString $backup.keepDays)) (list "--deadline" "60") }}
              {{- if not (regexMatch (printf "(^| )%s( |=)" (first .)) (join " " $backup.flags)) }}
              {{- $args = concat $args . }}
              {{- end }}
              {{- end }}
              args: {{ concat $args (include "varve.backupFlags" . | fromJsonArray) | toJson }}
              env:
                {{- include "varve.commandLine" . | nindent 16 }}
                {{- if include "varve.secured" . }}
                - {name: VARVE_TOKEN, valueFrom: {secretKeyRef: {name: {{ $name }}-backup-access, key: VARVE_TOKEN}}}
                {{- end }}
              {{- include "varve.backupAccess" . | nindent 14 }}
              volumeMounts:
                {{- include "varve.mounts" . | nindent 16 }}
                {{- include "varve.backupMounts" . | indent 16 }}
          volumes:
            {{- include "varve.volumes" (list . (print $name "-client-tls")) | nindent 12 }}
            {{- include "varve.backupVolumes" . | indent 12 }}
{{- end }}
