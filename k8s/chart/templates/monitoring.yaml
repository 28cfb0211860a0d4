{{- if .Values.monitoring.enabled }}
{{- $name := include "varve.name" . }}
{{- $secured := include "varve.secured" . }}
{{- $labels := merge (include "varve.releaseLabels" . | fromYaml) .Values.monitoring.labels | toJson }}
{{- $authorities := dict "secret" (dict "name" (print $name "-client-tls") "key" "ca.crt") }}
{{- with .Values.tls.trust }}{{ $authorities = dict "configMap" (dict "name" . "key" "ca.crt") }}{{ end }}
{{- $servers := dict $name (include "varve.nodeName" .) }}
{{- if .Values.gateways.replicas }}{{ $_ := set $servers (print $name "-gateway") (print $name "-gateway") }}{{ end }}
{{- range $service, $serverName := $servers }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $service }}
  labels: {{ $labels }}
spec:
  jobLabel: app.kubernetes.io/name
  selector: {matchLabels: {app.kubernetes.io/name: {{ $service }}}}
  endpoints:
    - port: admin
      {{- if $secured }}
      scheme: https
      tlsConfig:
        serverName: {{ $serverName }}
        ca: {{ toJson $authorities }}
        cert: {secret: {name: {{ $name }}-client-tls, key: tls.crt}}
        keySecret: {name: {{ $name }}-client-tls, key: tls.key}
      {{- end }}
{{- end }}
{{- if .Values.monitoring.alerts }}
{{- /* The rules are written for one cluster. Here each series in them is narrowed to this release. */}}
{{- $own := printf "namespace=\"%s\",job=~\"%s|%s-gateway\"" .Release.Namespace $name $name }}
{{- $rules := list }}
{{- range (first (.Files.Get "alerts.yaml" | fromYaml).groups).rules }}
{{- $expr := replace "job=~\"varve|varve-gateway\"" $own .expr }}
{{- $_ := set . "expr" (regexReplaceAll "(varve_\\w+)(\\{([^}]*)\\})?" $expr (printf "${1}{%s,${3}}" $own) | replace ",}" "}") }}
{{- $_ := mergeOverwrite .labels (dict "namespace" $.Release.Namespace "varve" $name) $.Values.monitoring.alertLabels }}
{{- $rules = append $rules . }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  groups:
    - name: {{ $name }}
      rules: {{- toYaml $rules | nindent 8 }}
{{- end }}
{{- end }}
