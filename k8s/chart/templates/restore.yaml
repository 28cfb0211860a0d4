{{- /*
Fills the first node's volume before the stateful set exists, which then takes the claim by its name. An init container
would restore again whenever that node lost its volume, into a cluster that has moved on.

The nodes' ConfigMap is created only after the restore has succeeded, so it marks the cluster as installed. Helm looks it
up here. Argo CD cannot, and runs the job at every sync, so the job checks too.

A job that outlasts Helm's timeout still finishes. A retry accepts its result if it asked for the same restore and no node
has run on it: a restore writes "identity" last, and a node creates "raft-synced".
*/}}
{{- $name := include "varve.name" . }}
{{- if and .Values.restore.from (not (lookup "v1" "ConfigMap" .Release.Namespace $name)) }}
{{- $backup := .Values.backup }}
{{- $claim := printf "data-%s-0" $name }}
{{- $firstNode := printf "statefulset.kubernetes.io/pod-name: %s-0" $name }}
{{- if not (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  labels: {app.kubernetes.io/name: {{ $name }}}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    kustomize.toolkit.fluxcd.io/prune: disabled
    # The job's wave: a claim may stay pending until a pod uses it.
    argocd.argoproj.io/sync-wave: "-1"
    {{- /* A hook only for Helm itself, since Argo CD deletes hooks. Even an empty list is true, except in "helm template". */}}
    {{- if lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" }}
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    # No policy that Helm knows: its default would delete a claim of this name.
    helm.sh/hook-delete-policy: never
    {{- end }}
spec: {{- include "varve.claim" . | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-restore
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
  annotations:
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/sync-wave: "-1"
    # After a failed restore, "helm upgrade --install" upgrades, and must not start an empty cluster.
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 0
  # A pod that has ended keeps its claims from being deleted.
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {{ include "varve.podLabels" (list . $firstNode) }}
    spec:
      # The volume attaches to one machine at a time. While there is no node, the pod's own label satisfies this.
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: { {{- $firstNode -}} }}
      restartPolicy: Never
      {{- include "varve.pod" . | nindent 6 }}
      {{- include "varve.placement" .Values.nodes | indent 6 }}
      {{- with $backup.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      containers:
        - name: restore
          {{- include "varve.container" . | nindent 10 }}
          command:
            - bash
            - -c
            - |
              [ -z "$INSTALLED" ] || { echo "nothing restored: {{ $name }} is already installed"; exit; }
              request=$VARVE_DATA_DIRECTORY.restore
              if [ ! -e "$VARVE_DATA_DIRECTORY/identity" ]; then
                echo "$*" >"$request"
              elif [ ! -e "$VARVE_DATA_DIRECTORY/raft-synced" ] && [ "$(cat "$request")" = "$*" ]; then
                echo "nothing restored: an earlier attempt has finished"; exit
              fi
              exec varve "$@"
            - varve
          args: {{ concat (list "restore" .Values.restore.from "--config" "/dev/null") (include "varve.restoreFlags" . | fromJsonArray) | toJson }}
          env:
            - {name: INSTALLED, valueFrom: {configMapKeyRef: {name: {{ $name }}, key: varve.yaml, optional: true}}}
            - {name: VARVE_NODE_ID, value: {{ $name }}-0}
            - {name: VARVE_DATA_DIRECTORY, value: /var/lib/varve/data}
            - {name: VARVE_MEMBERS, value: {{ include "varve.members" . | trim | quote }}}
          {{- include "varve.backupAccess" . | nindent 10 }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: data, mountPath: /var/lib/varve}
            {{- include "varve.backupMounts" . | indent 12 }}
      volumes:
        - {name: tmp, emptyDir: {sizeLimit: 16Mi}}
        - {name: data, persistentVolumeClaim: {claimName: {{ $claim }}}}
        {{- include "varve.backupVolumes" . | indent 8 }}
{{- end }}
