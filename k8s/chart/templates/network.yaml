{{- if .Values.networkPolicies }}
{{- $name := include "varve.name" . }}
{{- $nodes := printf "podSelector: {matchLabels: {app.kubernetes.io/name: %s}}" $name }}
{{- $gateways := printf "podSelector: {matchLabels: {app.kubernetes.io/name: %s-gateway}}" $name }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
spec:
  {{ $nodes }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: peer}]
      from:
        - {{ $nodes }}
    - ports: [{port: grpc}]
      from:
        - {{ $nodes }}
        - {{ $gateways }}
        - podSelector: {matchLabels: {varve.io/client: "true"}}
        - namespaceSelector: {matchLabels: {varve.io/client: "true"}}
    - ports: [{port: admin}]
      from:
        - {{ $nodes }}
        - {{ $gateways }}
        - namespaceSelector: {matchLabels: {varve.io/monitoring: "true"}}
{{- if .Values.gateways.replicas }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-gateway
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
spec:
  {{ $gateways }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: http}]
      from:
        - namespaceSelector: {matchLabels: {varve.io/ingress: "true"}}
    - ports: [{port: admin}]
      from:
        - namespaceSelector: {matchLabels: {varve.io/monitoring: "true"}}
{{- end }}
{{- end }}
