{{/* The prefix of every object's name. */}}
{{- define "varve.name" }}{{ .Values.fullnameOverride | default .Release.Name }}{{ end }}

{{/* Labels of an object; takes the context and the name that selectors go by. */}}
{{- define "varve.labels" -}}
app.kubernetes.io/name: {{ index . 1 }}
{{ include "varve.releaseLabels" (first .) }}
{{- end }}

{{- define "varve.releaseLabels" -}}
app.kubernetes.io/instance: {{ quote .Release.Name }}
app.kubernetes.io/part-of: varve
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* "true", or empty. */}}
{{- define "varve.secured" }}{{ if ne .Values.tls.mode "none" }}true{{ end }}{{ end }}

{{/* How many members found the cluster. Further pods join them, so that their number changes no configuration. */}}
{{- define "varve.founders" }}{{ min 3 .Values.nodes.replicas }}{{ end }}

{{/* The first pods' addresses, with commas between; takes the context, their number, a scheme and a port. */}}
{{- define "varve.addresses" }}
{{- $name := include "varve.name" (first .) }}
{{- range $pod := until (int (index . 1)) }}{{ if $pod }},{{ end }}{{ index $ 2 }}{{ $name }}-{{ $pod }}.{{ $name }}-nodes:{{ index $ 3 }}{{ end }}
{{- end }}

{{- define "varve.targets" }}{{ include "varve.addresses" (list . (include "varve.founders" .) "" 4520) }}{{ end }}

{{- define "varve.members" }}
{{- range $pod := until (int (include "varve.founders" .)) }}
{{- $id := printf "%s-%d" (include "varve.name" $) $pod }}
- {id: {{ $id }}, clientAddress: "{{ $id }}.{{ include "varve.name" $ }}-nodes:4520", peerAddress: "{{ $id }}.{{ include "varve.name" $ }}-nodes:4521"}
{{- end }}
{{- end }}

{{/* Of its own for each installation: under a shared authority, one cluster's nodes would be another's administrators. */}}
{{- define "varve.nodeName" }}
{{- .Values.tls.nodeName | default (ternary "varve-node" (printf "%s-node.%s" (include "varve.name" .) .Release.Namespace) (eq .Values.tls.mode "given")) }}
{{- end }}

{{/* The DNS names of the three certificates, by their secrets. */}}
{{- define "varve.certificateNames" }}
{{- $name := include "varve.name" . }}
{{- $domains := list (print "." .Release.Namespace) (print "." .Release.Namespace ".svc") (print "." .Release.Namespace ".svc." .Values.clusterDomain) }}
{{ $name }}-tls:
  - {{ include "varve.nodeName" . }}
  - localhost
  {{- range prepend $domains "" }}
  - {{ $name }}{{ . }}
  - {{ $name }}-nodes{{ . }}
  {{- end }}
  {{- range $domains }}
  - "*.{{ $name }}-nodes{{ . }}"
  {{- end }}
  {{- /* One by one: OpenSSL and Node.js take no wildcard that a single label follows. */}}
  {{- range until 7 }}
  - {{ $name }}-{{ . }}.{{ $name }}-nodes
  {{- end }}
  {{- range .Values.tls.extraNames }}
  - {{ quote . }}
  {{- end }}
{{ $name }}-gateway-tls:
  {{- range prepend $domains "" }}
  - {{ $name }}-gateway{{ . }}
  {{- end }}
  - localhost
{{ $name }}-client-tls:
  - {{ $name }}-client
{{- end }}

{{- /* Not empty if OpenShift's own controller makes a Route of the Ingress. */}}
{{- define "varve.routed" }}
{{- $class := .Values.ingress.className }}
{{- $byDefault := and (not $class) (.Capabilities.APIVersions.Has "route.openshift.io/v1") }}
{{- if and .Values.ingress.host (or $byDefault (hasPrefix "openshift" $class)) }}true{{ end }}
{{- end }}
