{{- /*
Fills the first node's volume before the stateful set exists, which then takes the claim by its name. An init container
would restore again whenever that node lost its volume, into a cluster that has moved on.
*/}}
{{- if .Values.restore.from }}
{{- $name := include "varve.name" . }}
{{- $backup := .Values.backup }}
{{- $claim := printf "data-%s-0" $name }}
{{- if not (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  labels: {app.kubernetes.io/name: {{ $name }}}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-weight: "-1"
    # No policy that Helm knows: its default would delete a claim of this name.
    helm.sh/hook-delete-policy: never
spec: {{- include "varve.claim" . | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-restore
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 0
  # A pod that has ended keeps its claims from being deleted.
  ttlSecondsAfterFinished: 3600
  template:
    spec:
      restartPolicy: Never
      {{- include "varve.pod" . | nindent 6 }}
      {{- include "varve.placement" .Values.nodes | indent 6 }}
      {{- with $backup.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      containers:
        - name: restore
          {{- include "varve.container" . | nindent 10 }}
          args: {{ concat (list "restore" .Values.restore.from "--config" "/dev/null") $backup.flags .Values.restore.flags | toJson }}
          env:
            - {name: VARVE_NODE_ID, value: {{ $name }}-0}
            - {name: VARVE_DATA_DIRECTORY, value: /var/lib/varve/data}
            - {name: VARVE_MEMBERS, value: {{ include "varve.members" . | trim | quote }}}
          {{- include "varve.backupAccess" . | nindent 10 }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: data, mountPath: /var/lib/varve}
            {{- if $backup.volume }}
            - {name: backups, mountPath: /backups}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {sizeLimit: 16Mi}}
        - {name: data, persistentVolumeClaim: {claimName: {{ $claim }}}}
        {{- with $backup.volume }}
        - {{ merge (dict "name" "backups") . | toJson }}
        {{- end }}
{{- end }}
