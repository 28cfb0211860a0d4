{{- if .Values.gateways.replicas }}
{{- $name := print (include "varve.name" .) "-gateway" }}
{{- $gateways := .Values.gateways }}
{{- $secured := not (empty (include "varve.secured" .)) }}
{{- $identity := dict "mode" "keys" "signingKeys" "/etc/varve-keys/keys.json" "selfRegistration" false "secureCookie" "always" }}
{{- with .Values.logins }}{{ $_ := set $identity "issuers" . }}{{ end }}
{{- $config := dict "listen" "0.0.0.0:4580" "targets" (include "varve.targets" .) "identity" $identity }}
{{- $_ := set $config "admin" (include "varve.addresses" (list . .Values.nodes.replicas "" 4522)) }}
{{- $config = mergeOverwrite $config $gateways.config | toYaml }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
data:
  gateway.yaml: | {{- nindent 4 $config }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "varve.labels" (list . $name) | nindent 4 }}
spec:
  replicas: {{ $gateways.replicas }}
  selector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
  template:
    metadata:
      labels: {{ include "varve.podLabels" (list . (include "varve.labels" (list . $name)) $gateways.podLabels) }}
      annotations: {{ merge (dict "varve.io/config" (sha256sum $config)) $gateways.podAnnotations | toJson }}
    spec:
      # Clients are told to go elsewhere, and given the time to.
      terminationGracePeriodSeconds: 40
      {{- include "varve.pod" . | nindent 6 }}
      {{- include "varve.placement" $gateways | indent 6 }}
      {{- include "varve.zones" (list . $name) | indent 6 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
      containers:
        - name: gateway
          {{- include "varve.container" . | nindent 10 }}
          args: [gateway, --config, /etc/varve/gateway.yaml]
          env:
            - {name: VARVE_ADMIN_LISTEN, value: "0.0.0.0:4582"}
            {{- if $secured }}
            - {name: VARVE_TLS_CERTIFICATE_CHAIN, value: /etc/varve-tls/tls.crt}
            - {name: VARVE_TLS_PRIVATE_KEY, value: /etc/varve-tls/tls.key}
            - {name: VARVE_CLUSTER_CERTIFICATE_CHAIN, value: /etc/varve-tls/tls.crt}
            - {name: VARVE_CLUSTER_PRIVATE_KEY, value: /etc/varve-tls/tls.key}
            - {name: VARVE_CLUSTER_TRUSTED_CERTIFICATES, value: /etc/varve-trust/ca.crt}
            - name: VARVE_CLUSTER_TOKEN
              valueFrom:
                secretKeyRef: {name: {{ $name }}-access, key: VARVE_CLUSTER_TOKEN, optional: false}
            - {name: VARVE_ADMIN, value: {{ include "varve.addresses" (list . .Values.nodes.replicas "https://" 4522) | quote }}}
            {{- end }}
            {{- range $gateways.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: http, containerPort: 4580}
            - {name: admin, containerPort: 4582}
          {{- include "varve.probes" (list "http" (ternary "HTTPS" "HTTP" $secured) 0) | nindent 10 }}
          resources: {{ toJson $gateways.resources }}
          volumeMounts:
            - {name: config, mountPath: /etc/varve, readOnly: true}
            - {name: keys, mountPath: /etc/varve-keys, readOnly: true}
            {{- include "varve.mounts" . | nindent 12 }}
            {{- range $gateways.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ $name }}}}
        - {name: keys, secret: {secretName: {{ $name }}-keys, defaultMode: 0440}}
        {{- include "varve.volumes" (list . (print $name "-tls")) | nindent 8 }}
        {{- range $gateways.volumes }}
        - {{ toJson . }}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "varve.labels" (list . $name) | nindent 4 }}
spec:
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    {{- if $secured }}
    - {name: https, port: 443, targetPort: http, appProtocol: https}
    {{- else }}
    - {name: http, port: 80, targetPort: http}
    {{- end }}
    - {name: admin, port: 4582, targetPort: admin}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "varve.labels" (list . $name) | nindent 4 }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
{{- end }}
