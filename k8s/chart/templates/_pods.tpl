{{/* What every pod has. It passes the Pod Security level "restricted". */}}
{{- define "varve.pod" -}}
automountServiceAccountToken: false
# Variables of services would be taken for settings.
enableServiceLinks: false
{{- /* The defaults are not in values.yaml, which "helm upgrade --reuse-values" ignores. */}}
{{- $security := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not .Values.arbitraryUid }}
{{- $security = merge $security (dict "runAsUser" 10001 "runAsGroup" 10001 "fsGroup" 10001) }}
{{- end }}
securityContext: {{ mergeOverwrite $security (.Values.podSecurityContext | default dict) | toJson }}
{{- with .Values.imagePullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "varve.container" -}}
image: {{ required "image is required: --set image=REGISTRY/varve:TAG (docs/containers.md says how to build it)" .Values.image | quote }}
{{- $security := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
securityContext: {{ mergeOverwrite $security (.Values.containerSecurityContext | default dict) | toJson }}
{{- end }}

{{/* A pod's labels; takes the context, the chart's own labels as YAML and, for nodes and gateways, their podLabels. */}}
{{- define "varve.podLabels" }}
{{- $labels := dict }}
{{- range concat (list (first .).Values.podLabels) (rest (rest .)) (list (fromYaml (index . 1))) | compact }}
{{- $labels = mergeOverwrite $labels . }}
{{- end }}
{{- toJson $labels }}
{{- end }}

{{/* Where a pod may run; takes the values of nodes or gateways. */}}
{{- define "varve.placement" }}
{{- range $key, $value := pick . "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes the context and the pods' name. */}}
{{- define "varve.zones" }}
{{- if (first .).Values.spreadOverZones }}
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {matchLabels: {app.kubernetes.io/name: {{ index . 1 }}}}
{{- end }}
{{- end }}

{{/* Takes the port's name, the scheme if it is not HTTP, and the seconds before the first readiness probe. */}}
{{- define "varve.probes" }}
{{- $at := printf "port: %s%s" (index . 0) (ternary ", scheme: HTTPS" "" (eq (index . 1) "HTTPS")) -}}
startupProbe:
  httpGet: {path: /live, {{ $at }}}
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 300
livenessProbe:
  httpGet: {path: /live, {{ $at }}}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: /ready, {{ $at }}}
  {{- with index . 2 }}
  initialDelaySeconds: {{ . }}
  {{- end }}
  periodSeconds: 5
  timeoutSeconds: 3
  failureThreshold: 2
# Services learn only a moment later that a pod ends, and send callers here until then.
lifecycle:
  preStop:
    exec:
      command: [sleep, "5"]
{{- end }}

{{/* Takes the context and the secret of the pod's certificate. */}}
{{- define "varve.volumes" }}
{{- $ := first . -}}
- {name: tmp, emptyDir: {sizeLimit: 16Mi}}
{{- if include "varve.secured" $ }}
- {name: tls, secret: {secretName: {{ index . 1 }}}}
- name: trust
  projected:
    sources:
      {{- with $.Values.tls.trust }}
      - configMap: {name: {{ . }}}
      {{- else }}
      # Of two files with one name the later one counts.
      - secret: {name: {{ index . 1 }}}
      - configMap: {name: {{ include "varve.name" $ }}-trust, optional: true}
      {{- end }}
{{- end }}
{{- end }}

{{- define "varve.mounts" -}}
- {name: tmp, mountPath: /tmp}
{{- if include "varve.secured" . }}
- {name: tls, mountPath: /etc/varve-tls, readOnly: true}
- {name: trust, mountPath: /etc/varve-trust, readOnly: true}
{{- end }}
{{- end }}

{{/* For the command line in a pod with those mounts. */}}
{{- define "varve.commandLine" -}}
- {name: VARVE_TARGET, value: {{ include "varve.targets" . | quote }}}
{{- if include "varve.secured" . }}
- {name: VARVE_TLS_CA, value: /etc/varve-trust/ca.crt}
- {name: VARVE_TLS_CERT, value: /etc/varve-tls/tls.crt}
- {name: VARVE_TLS_KEY, value: /etc/varve-tls/tls.key}
{{- end }}
{{- end }}

{{/* The spec of a pod that runs a script with a node's certificate, which needs no token; takes the context and the script. */}}
{{- define "varve.errand" }}
{{- $ := first . -}}
restartPolicy: Never
{{ include "varve.pod" $ }}
{{- include "varve.placement" $.Values.nodes }}
containers:
  - name: varve
    {{- include "varve.container" $ | nindent 4 }}
    command: [bash, -ec, {{ index . 1 | quote }}]
    env:
      {{- include "varve.commandLine" $ | nindent 6 }}
    resources:
      requests: {cpu: 10m, memory: 256Mi}
      limits: {memory: 512Mi}
    volumeMounts:
      {{- include "varve.mounts" $ | nindent 6 }}
volumes:
  {{- include "varve.volumes" (list $ (print (include "varve.name" $) "-tls")) | nindent 2 }}
{{- end }}

{{/* How the container of a backup or a restore reaches the backups. */}}
{{- define "varve.backupAccess" -}}
resources: {{ toJson .Values.backup.resources }}
{{- with .Values.backup.secret }}
envFrom: [{secretRef: {name: {{ quote . }}}}]
{{- end }}
{{- end }}

{{- define "varve.backupFlags" }}
{{- $flags := .Values.backup.flags }}
{{- if .Values.backup.keySecret }}
{{- $flags = append $flags "--key-file=/etc/varve-backup-key/backup.key" }}
{{- end }}
{{- toJson $flags }}
{{- end }}

{{- /*
The restore job's flags: the backup job's, except those that only "varve backup" means and those that restore.flags
repeats, each with its value. ChartTest checks the list against the command's options.
*/}}
{{- define "varve.restoreFlags" }}
{{- $omitted := list "--keep" "--keep-days" "--from" "--local" "--data" "--scratch" "--" }}
{{- range .Values.restore.flags }}
{{- $omitted = append $omitted (splitList "=" . | first) }}
{{- end }}
{{- $flags := list }}
{{- $passed := true }}
{{- range include "varve.backupFlags" . | fromJsonArray }}
{{- if hasPrefix "--" . }}
{{- $passed = not (has (splitList "=" . | first) $omitted) }}
{{- end }}
{{- if $passed }}
{{- $flags = append $flags . }}
{{- end }}
{{- end }}
{{- concat $flags .Values.restore.flags | toJson }}
{{- end }}

{{- define "varve.backupMounts" }}
{{- if .Values.backup.volume }}
- {name: backups, mountPath: /backups}
{{- end }}
{{- if .Values.backup.keySecret }}
- {name: backup-key, mountPath: /etc/varve-backup-key, readOnly: true}
{{- end }}
{{- end }}

{{- define "varve.backupVolumes" }}
{{- with .Values.backup.volume }}
- {{ merge (dict "name" "backups") . | toJson }}
{{- end }}
{{- with .Values.backup.keySecret }}
- {name: backup-key, secret: {secretName: {{ quote . }}}}
{{- end }}
{{- end }}

{{/* The spec of a node's volume claim. */}}
{{- define "varve.claim" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ .Values.nodes.storage.size }}}}
{{- with .Values.nodes.storage.className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}
