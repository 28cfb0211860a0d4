{{- /* The chart as an authority. What an earlier revision has made is kept. */}}
{{- if eq .Values.tls.mode "generate" }}
{{- $name := include "varve.name" . }}
{{- $signer := first .Values.tls.authorities }}
{{- $before := lookup "v1" "Secret" .Release.Namespace (print $name "-authorities") }}
{{- $kept := dig "data" dict $before }}
{{- $formerSigner := dig "metadata" "annotations" "varve.io/signer" $signer $before }}
{{- if and $kept (not (hasKey $kept (print $signer ".crt"))) }}
{{- fail (printf "nobody trusts the authority '%s' yet: first upgrade with tls.authorities={%s,%s}" $signer $formerSigner $signer) }}
{{- end }}
{{- if not (has $formerSigner .Values.tls.authorities) }}
{{- fail (printf "the certificates in use are of the authority '%s': first upgrade with tls.authorities={%s,%s}" $formerSigner $signer $formerSigner) }}
{{- end }}
{{- $authorities := dict }}
{{- $trusted := "" }}
{{- range .Values.tls.authorities }}
{{- $authority := dict }}
{{- if hasKey $kept (print . ".crt") }}
{{- $authority = buildCustomCert (get $kept (print . ".crt")) (get $kept (print . ".key")) }}
{{- else }}
{{- $authority = genCA (printf "%s %s %s" $name . (randAlphaNum 6)) 3650 }}
{{- end }}
{{- $_ := set $authorities . $authority }}
{{- $trusted = print $trusted $authority.Cert }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-authorities
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
  annotations:
    varve.io/signer: {{ quote $signer }}
data:
  {{- range $key, $authority := $authorities }}
  {{ $key }}.crt: {{ b64enc $authority.Cert }}
  {{ $key }}.key: {{ b64enc $authority.Key }}
  {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-trust
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
data:
  ca.crt: {{ quote $trusted }}
{{- if include "varve.routed" . }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-route-trust
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
data:
  {{- /* OpenShift reads a Route's authorities only from this key of a secret. */}}
  tls.crt: {{ b64enc $trusted }}
{{- end }}
{{- range $secret, $hosts := include "varve.certificateNames" . | fromYaml }}
{{- $authority := get $authorities $signer }}
{{- $issuedFor := list $authority.Cert $hosts $.Values.tls.days | toJson | sha256sum }}
{{- $old := lookup "v1" "Secret" $.Release.Namespace $secret }}
{{- $notes := dig "metadata" "annotations" dict $old }}
{{- $renewAfter := get $notes "varve.io/renew-after" }}
{{- $files := dig "data" dict $old }}
{{- if or (ne (get $notes "varve.io/issued-for") $issuedFor) (ge (dateInZone "2006-01-02" now "UTC") $renewAfter) }}
{{- $made := genSignedCert (trimSuffix "-tls" $secret) (list "127.0.0.1" "::1") $hosts (int $.Values.tls.days) $authority }}
{{- $files = dict "tls.crt" (b64enc $made.Cert) "tls.key" (b64enc $made.Key) }}
{{- $renewAfter = dateInZone "2006-01-02" (dateModify (print (mul $.Values.tls.days 12) "h") now) "UTC" }}
{{- end }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $secret }}
  labels: {{- include "varve.releaseLabels" $ | nindent 4 }}
  annotations:
    varve.io/issued-for: {{ quote $issuedFor }}
    varve.io/renew-after: {{ quote $renewAfter }}
data:
  tls.crt: {{ get $files "tls.crt" }}
  tls.key: {{ get $files "tls.key" }}
  ca.crt: {{ b64enc $trusted }}
{{- end }}
{{- end }}
