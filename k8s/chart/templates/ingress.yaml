{{- if .Values.ingress.host }}
{{- $name := print (include "varve.name" .) "-gateway" }}
{{- $ingress := .Values.ingress }}
{{- $scheme := ternary "http" "https" (empty (include "varve.secured" .)) }}
{{- $openshift := include "varve.routed" . }}
{{- $route := dict }}
{{- if $openshift }}
{{- $_ := set $route "route.openshift.io/termination" (ternary "edge" "reencrypt" (eq $scheme "http")) }}
{{- $authority := "route.openshift.io/destination-ca-certificate-secret" }}
{{- if eq .Values.tls.mode "generate" }}
{{- $_ := set $route $authority (print (include "varve.name" .) "-route-trust") }}
{{- else if and (eq $scheme "https") (not (pick $ingress.annotations $authority "route.openshift.io/termination")) }}
{{- fail (printf "OpenShift's router must trust the gateways: set %s in ingress.annotations to a secret whose tls.crt has their authority" $authority) }}
{{- end }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "varve.labels" (list . $name) | nindent 4 }}
  {{- /* ingress-nginx reads no appProtocol, and takes bodies of 1 MB. Other controllers ignore these. */}}
  {{- $nginx := dict "nginx.ingress.kubernetes.io/backend-protocol" (upper $scheme) "nginx.ingress.kubernetes.io/proxy-body-size" "6m" }}
  annotations: {{ mergeOverwrite $nginx $route $ingress.annotations | toJson }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- /* OpenShift makes no Route for a host that is listed without a secret. */}}
  {{- if or $ingress.tlsSecret (not $openshift) }}
  tls:
    - hosts: [{{ quote $ingress.host }}]
      {{- with $ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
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
