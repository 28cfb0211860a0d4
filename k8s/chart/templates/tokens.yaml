{{- /* A token in base64: that of an earlier revision, or a new one. Takes the context, the secret and the key. */}}
{{- define "varve.token" }}
{{- $ := first . }}
{{- lookup "v1" "Secret" $.Release.Namespace (index . 1) | dig "data" (index . 2) (print "varve_" (randAlphaNum 43) | b64enc) }}
{{- end }}

{{- /* A new P-256 key as a JSON Web Key set. In its DER form (SEC 1) the three numbers have fixed places. */}}
{{- define "varve.signingKeys" }}
{{- $der := regexReplaceAll "-----[^-]+-----|\\s" (genPrivateKey "ecdsa") "" | b64dec }}
{{- $key := dict "kty" "EC" "crv" "P-256" }}
{{- range $number, $from := dict "d" 7 "x" 57 "y" 89 }}
{{- $_ := set $key $number (substr $from (int (add $from 32)) $der | b64enc | replace "+" "-" | replace "/" "_" | trimSuffix "=") }}
{{- end }}
{{- printf "{\"keys\":[\n%s\n]}\n" (toJson $key) }}
{{- end }}

{{- if .Values.tokens.generate }}
{{- $name := include "varve.name" . }}
{{- $keys := lookup "v1" "Secret" .Release.Namespace (print $name "-gateway-keys") | dig "data" "keys.json" (include "varve.signingKeys" . | b64enc) }}
{{- $secrets := dict "gateway-keys" (dict "keys.json" $keys) }}
{{- if include "varve.secured" . }}
{{- $administrator := include "varve.token" (list . (print $name "-administrator") "VARVE_TOKEN") }}
{{- $backup := include "varve.token" (list . (print $name "-backup-access") "VARVE_TOKEN") }}
{{- $gateway := include "varve.token" (list . (print $name "-gateway-access") "VARVE_CLUSTER_TOKEN") }}
{{- $_ := set $secrets "administrator" (dict "VARVE_TOKEN" $administrator) }}
{{- $_ := set $secrets "backup-access" (dict "VARVE_TOKEN" $backup) }}
{{- $_ := set $secrets "gateway-access" (dict "VARVE_CLUSTER_TOKEN" $gateway) }}
{{- $access := dict "VARVE_SECURITY_GATEWAY_TOKENS" $gateway }}
{{- $_ := set $access "VARVE_SECURITY_ADMINISTRATOR_HASHES" (b64dec $administrator | sha256sum | b64enc) }}
{{- $_ := set $access "VARVE_SECURITY_BACKUP_HASHES" (b64dec $backup | sha256sum | b64enc) }}
{{- $_ := set $secrets "access" $access }}
{{- end }}
{{- range $secret, $data := $secrets }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-{{ $secret }}
  labels: {{- include "varve.releaseLabels" $ | nindent 4 }}
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
