{{- /*
A job creates the secrets, so that rendering needs no random values and no access to the cluster. It runs as a hook, and
daily to renew the certificates. Each has its own account: a hook's must exist before the release, and the daily job's
must be deleted with it.
*/}}
{{- $name := include "varve.name" . }}
{{- $issues := eq .Values.tls.mode "generate" }}
{{- $args := list "kubernetes-secrets" (print "--name=" $name) }}
{{- $secrets := list }}
{{- if .Values.tokens.generate }}
{{- $args = append $args "--signing-keys" }}
{{- $secrets = append $secrets "gateway-keys" }}
{{- if include "varve.secured" . }}
{{- $args = append $args "--tokens" }}
{{- $secrets = concat $secrets (list "access" "administrator" "backup-access" "gateway-access") }}
{{- end }}
{{- end }}
{{- if $issues }}
{{- $hosts := include "varve.certificateNames" . | fromYaml }}
{{- $args = append $args (printf "--days=%d" (int .Values.tls.days)) }}
{{- $args = append $args (print "--host=" (get $hosts (print $name "-tls") | join ",")) }}
{{- $args = append $args (print "--gateway-host=" (get $hosts (print $name "-gateway-tls") | join ",")) }}
{{- $secrets = concat $secrets (list "authorities" "tls" "gateway-tls" "client-tls") }}
{{- if include "varve.routed" . }}
{{- $args = append $args "--route-trust" }}
{{- $secrets = append $secrets "route-trust" }}
{{- end }}
{{- end }}

{{- /* Takes the context, the account's name, its annotations and the suffixes of its secrets. */}}
{{- define "varve.secretsAccount" }}
{{- $root := first . }}
{{- $name := include "varve.name" $root }}
{{- $account := index . 1 }}
{{- $metadata := dict "name" $account "labels" (include "varve.releaseLabels" $root | fromYaml) "annotations" (index . 2) | toJson }}
{{- $issues := eq $root.Values.tls.mode "generate" }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{ $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{ $metadata }}
rules:
  # Kubernetes cannot restrict "create" to names.
  - {apiGroups: [""], resources: [secrets{{ if $issues }}, configmaps{{ end }}], verbs: [create]}
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, update]
    resourceNames:
      {{- range index . 3 }}
      - {{ $name }}-{{ . }}
      {{- end }}
  {{- if $issues }}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, update], resourceNames: [{{ $name }}-trust]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{ $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $account }}}
subjects: [{kind: ServiceAccount, name: {{ $account }}}]
{{- end }}

{{- /* Takes the context, the account's name and the command's arguments. */}}
{{- define "varve.secretsJob" }}
{{- $root := first . -}}
backoffLimit: 1
# A job cannot be changed, so it must be gone before the next "kubectl apply".
ttlSecondsAfterFinished: 100
# A pod that cannot start would otherwise block every later run.
activeDeadlineSeconds: 600
template:
  metadata:
    labels: {{ include "varve.podLabels" (list $root "app.kubernetes.io/component: secrets") }}
  spec:
    restartPolicy: Never
    serviceAccountName: {{ index . 1 }}
    {{- include "varve.pod" $root | replace "automountServiceAccountToken: false" "automountServiceAccountToken: true" | nindent 4 }}
    {{- include "varve.placement" $root.Values.nodes | indent 4 }}
    containers:
      - name: secrets
        {{- include "varve.container" $root | nindent 8 }}
        args: {{ index . 2 | toJson }}
        resources:
          requests: {cpu: 100m, memory: 256Mi}
          limits: {memory: 512Mi}
        volumeMounts: [{name: tmp, mountPath: /tmp}]
    volumes: [{name: tmp, emptyDir: {sizeLimit: 16Mi}}]
{{- end }}

{{- if $secrets }}
{{- /* Before the other hooks, which mount the secrets. Argo CD runs these as PreSync hooks. */}}
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-weight" "-3" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- include "varve.secretsAccount" (list . (print $name "-secrets-hook") $hook $secrets) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-secrets
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "-2" "helm.sh/hook-output-log-policy" "hook-failed") $hook | toJson }}
{{- /* Only the hook changes the authorities, so that a rollback does not. */}}
{{- $authorities := ternary (list (print "--authorities=" (join "," .Values.tls.authorities))) list $issues }}
spec: {{- include "varve.secretsJob" (list . (print $name "-secrets-hook") (concat $args $authorities)) | nindent 2 }}
{{- end }}
{{- if $issues }}
{{- include "varve.secretsAccount" (list . (print $name "-secrets") dict $secrets) }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-secrets
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
spec:
  schedule: "43 {{ ternary "*" "3" (lt (int .Values.tls.days) 7) }} * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec: {{- include "varve.secretsJob" (list . (print $name "-secrets") $args) | nindent 6 }}
{{- end }}
