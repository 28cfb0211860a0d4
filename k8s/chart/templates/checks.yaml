{{- /* What the schema cannot say. This file makes no object. */}}
{{- $name := include "varve.name" . }}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$" $name) }}
{{- fail (printf "'%s' names services and pods: for the release's name or fullnameOverride, take 1 to 40 of a-z, 0-9 and '-', beginning with a letter" $name) }}
{{- end }}
{{- if and (eq .Values.tls.mode "certManager") (not .Values.tls.issuerRef.name) }}
{{- fail "tls.mode certManager needs tls.issuerRef.name" }}
{{- end }}
{{- if and .Values.tls.trust (has .Values.tls.mode (list "generate" "none")) }}
{{- fail "tls.trust is for the tls.mode certManager or given" }}
{{- end }}
{{- if and (or .Values.ingress.host .Values.logins) (not .Values.gateways.replicas) }}
{{- fail "ingress.host and logins need gateways, and gateways.replicas is 0" }}
{{- end }}
{{- range $key, $target := dict "backup.target" .Values.backup.target "restore.from" .Values.restore.from }}
{{- if and (hasPrefix "/" $target) (not $.Values.backup.volume) }}
{{- fail (printf "%s is a directory, so backup.volume must say what is mounted at /backups" $key) }}
{{- end }}
{{- end }}
{{- if and (eq .Values.tls.mode "none") (lookup "v1" "Secret" .Release.Namespace (print $name "-gateway-tokens")) }}
{{- fail (printf "gateway tokens need TLS. Before this upgrade, delete the secret %s-gateway-tokens, then run 'kubectl rollout restart statefulset/%s' and wait for it" $name $name) }}
{{- end }}
{{- if and (has .Values.tls.mode (list "certManager" "given")) (lookup "v1" "Secret" .Release.Namespace (print $name "-authorities")) }}
{{- fail (printf "pods trust only the chart's authority. For tls.mode %s, add yours to the ConfigMap %s-trust, and delete the secret %s-authorities" .Values.tls.mode $name $name) }}
{{- end }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $founders := dig "metadata" "annotations" "varve.io/founders" (include "varve.founders" .) $running }}
{{- if ne $founders (include "varve.founders" .) }}
{{- fail "nodes.replicas cannot change from or to 1: make a backup, and restore it into a new release" }}
{{- end }}
