{{- $name := include "varve.name" . }}
{{- $nodes := .Values.nodes }}
{{- $several := gt (int $nodes.replicas) 1 }}
{{- $config := dict "dataDirectory" "/var/lib/varve/data" "listen" "0.0.0.0:4520" "peerListen" "0.0.0.0:4521" "adminListen" "0.0.0.0:4522" }}
{{- $_ := set $config "members" (include "varve.members" . | fromYamlArray) }}
{{- if $several }}{{ $_ := set $config "join" (include "varve.targets" .) }}{{ end }}
{{- $config = merge $config $nodes.config | toYaml }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "varve.releaseLabels" . | nindent 4 }}
data:
  varve.yaml: | {{- nindent 4 $config }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "varve.labels" (list . $name) | nindent 4 }}
  annotations:
    varve.io/founders: {{ include "varve.founders" . | quote }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ $nodes.replicas }}
  # All at once: a cluster is founded when every member has answered. Updates go one by one all the same.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
  template:
    metadata:
      labels: {{ include "varve.podLabels" (list . (include "varve.labels" (list . $name)) $nodes.podLabels) }}
      annotations: {{ merge (dict "varve.io/config" (sha256sum $config)) $nodes.podAnnotations | toJson }}
    spec:
      terminationGracePeriodSeconds: 60
      {{- include "varve.pod" . | nindent 6 }}
      {{- include "varve.placement" $nodes | indent 6 }}
      {{- include "varve.zones" (list . $name) | indent 6 }}
      affinity:
        podAntiAffinity:
          {{- if $nodes.onePerMachine }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
      containers:
        - name: varve
          {{- include "varve.container" . | nindent 10 }}
          args: [node, --config, /etc/varve/varve.yaml]
          env:
            - {name: VARVE_NODE_ID, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: VARVE_CLIENT_DOMAIN, value: $(POD_NAMESPACE).svc}
            - {name: VARVE_CLIENT_ADDRESS, value: "$(VARVE_NODE_ID).{{ $name }}-nodes:4520"}
            - {name: VARVE_PEER_ADDRESS, value: "$(VARVE_NODE_ID).{{ $name }}-nodes:4521"}
            {{- include "varve.commandLine" . | nindent 12 }}
            {{- if include "varve.secured" . }}
            - {name: VARVE_TLS_CERTIFICATE_CHAIN, value: /etc/varve-tls/tls.crt}
            - {name: VARVE_TLS_PRIVATE_KEY, value: /etc/varve-tls/tls.key}
            - {name: VARVE_TLS_TRUSTED_CERTIFICATES, value: /etc/varve-trust/ca.crt}
            {{- if ne (include "varve.nodeName" .) "varve-node" }}
            - {name: VARVE_TLS_NODE_NAMES, value: {{ include "varve.nodeName" . | quote }}}
            {{- end }}
            {{- range $key, $optional := dict "ADMINISTRATOR_HASHES" true "GATEWAY_TOKENS" false "BACKUP_HASHES" true }}
            - name: VARVE_SECURITY_{{ $key }}
              valueFrom:
                secretKeyRef: {name: {{ $name }}-access, key: VARVE_SECURITY_{{ $key }}, optional: {{ $optional }}}
            {{- end }}
            {{- else }}
            # Not in the file, which a pod of the previous release may still read.
            - {name: VARVE_INSECURE, value: "true"}
            {{- end }}
            {{- range $nodes.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: grpc, containerPort: 4520}
            - {name: peer, containerPort: 4521}
            - {name: admin, containerPort: 4522}
          {{- /* Not ready, and so holding the next pod back, until every DNS cache has forgotten its former address. */}}
          {{- include "varve.probes" (list "admin" "HTTP" (ternary (add $nodes.dnsCacheSeconds 5) 0 $several)) | nindent 10 }}
          resources: {{ toJson $nodes.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/varve}
            - {name: config, mountPath: /etc/varve, readOnly: true}
            {{- include "varve.mounts" . | nindent 12 }}
      volumes:
        - {name: config, configMap: {name: {{ $name }}}}
        {{- include "varve.volumes" (list . (print $name "-tls")) | nindent 8 }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {app.kubernetes.io/name: {{ $name }}}
      spec: {{- include "varve.claim" . | nindent 8 }}
---
# For clients: any node that is ready takes any call.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "varve.labels" (list . $name) | nindent 4 }}
spec:
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    - {name: grpc, port: 4520, targetPort: grpc}
---
# Gives each pod its name, ready or not: nodes become ready by finding each other, and local reads need no majority.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "varve.labels" (list . $name) | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    - {name: grpc, port: 4520, targetPort: grpc}
    - {name: peer, port: 4521, targetPort: peer}
    - {name: admin, port: 4522, targetPort: admin}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "varve.labels" (list . $name) | nindent 4 }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
