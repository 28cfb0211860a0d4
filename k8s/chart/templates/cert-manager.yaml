{{- if eq .Values.tls.mode "certManager" }}
{{- range $secret, $hosts := include "varve.certificateNames" . | fromYaml }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $secret }}
  labels: {{- include "varve.releaseLabels" $ | nindent 4 }}
spec:
  secretName: {{ $secret }}
  commonName: {{ trimSuffix "-tls" $secret }}
  dnsNames: {{ toJson $hosts }}
  ipAddresses: ["127.0.0.1", "::1"]
  usages: [digital signature, server auth, client auth]
  duration: {{ mul $.Values.tls.days 24 }}h
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {{ toJson $.Values.tls.issuerRef }}
{{- end }}
{{- end }}
