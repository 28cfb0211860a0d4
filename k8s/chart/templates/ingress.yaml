{{- if .Values.ingress.host }}
{{- $name := print (include "varve.name" .) "-gateway" }}
{{- $ingress := .Values.ingress }}
{{- $scheme := ternary "http" "https" (empty (include "varve.secured" .)) }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "varve.labels" (list . $name) | nindent 4 }}
  {{- /* ingress-nginx reads no appProtocol, and takes bodies of 1 MB. Other controllers ignore these. */}}
  {{- $nginx := dict "nginx.ingress.kubernetes.io/backend-protocol" (upper $scheme) "nginx.ingress.kubernetes.io/proxy-body-size" "6m" }}
  annotations: {{ mergeOverwrite $nginx $ingress.annotations | toJson }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote $ingress.host }}]
      {{- with $ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $ingress.host }}
      http:
        paths:
          {{- range $ingress.paths }}
          - path: {{ quote . }}
            {{- /* ingress-nginx refuses a dot in a path of the other types. */}}
            pathType: {{ ternary "ImplementationSpecific" "Prefix" (contains "." .) }}
            backend: {service: {name: {{ $name }}, port: {name: {{ $scheme }}}}}
          {{- end }}
{{- end }}
