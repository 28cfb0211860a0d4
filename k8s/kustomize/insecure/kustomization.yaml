# Removes TLS, tokens and network policies, so that everyone who reaches a node may do everything. It is for a cluster
# that already runs that way: docs/kustomize.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component

patches:
  - target: {kind: StatefulSet, name: varve}
    patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: varve}
      spec:
        template:
          spec:
            containers:
              - name: varve
                env:
                  - {name: VARVE_INSECURE, value: "true"}
                  - {name: VARVE_TLS_CERTIFICATE_CHAIN, $patch: delete}
                  - {name: VARVE_TLS_PRIVATE_KEY, $patch: delete}
                  - {name: VARVE_TLS_TRUSTED_CERTIFICATES, $patch: delete}
                  - {name: VARVE_SECURITY_ADMINISTRATOR_HASHES, $patch: delete}
                  - {name: VARVE_SECURITY_GATEWAY_TOKENS, $patch: delete}
                  - {name: VARVE_SECURITY_BACKUP_HASHES, $patch: delete}
                  - {name: VARVE_TLS_CA, $patch: delete}
                  - {name: VARVE_TLS_CERT, $patch: delete}
                  - {name: VARVE_TLS_KEY, $patch: delete}
                volumeMounts:
                  - {mountPath: /etc/varve-tls, $patch: delete}
                  - {mountPath: /etc/varve-trust, $patch: delete}
            volumes:
              - {name: tls, $patch: delete}
              - {name: trust, $patch: delete}
  - target: {kind: Deployment, name: varve-gateway}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: varve-gateway}
      spec:
        template:
          spec:
            containers:
              - name: gateway
                startupProbe: {httpGet: {scheme: null}}
                livenessProbe: {httpGet: {scheme: null}}
                readinessProbe: {httpGet: {scheme: null}}
                env:
                  - {name: VARVE_TLS_CERTIFICATE_CHAIN, $patch: delete}
                  - {name: VARVE_TLS_PRIVATE_KEY, $patch: delete}
                  - {name: VARVE_CLUSTER_CERTIFICATE_CHAIN, $patch: delete}
                  - {name: VARVE_CLUSTER_PRIVATE_KEY, $patch: delete}
                  - {name: VARVE_CLUSTER_TRUSTED_CERTIFICATES, $patch: delete}
                  - {name: VARVE_CLUSTER_TOKEN, $patch: delete}
                  - {name: VARVE_ADMIN, $patch: delete}
                volumeMounts:
                  - {mountPath: /etc/varve-tls, $patch: delete}
                  - {mountPath: /etc/varve-trust, $patch: delete}
            volumes:
              - {name: tls, $patch: delete}
              - {name: trust, $patch: delete}
  - target: {kind: Service, name: varve-gateway}
    patch: |
      - {op: replace, path: /spec/ports/0, value: {name: http, port: 80, targetPort: http}}
  # Gateways still need their signing keys.
  - target: {kind: Job, name: varve-secrets}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/args, value: [kubernetes-secrets, --name=varve, --signing-keys]}
  - target: {kind: CronJob, name: varve-secrets}
    patch: |
      {$patch: delete, apiVersion: v1, kind: Any, metadata: {name: any}}
  - target: {kind: NetworkPolicy, name: varve|varve-gateway}
    patch: |
      {$patch: delete, apiVersion: v1, kind: Any, metadata: {name: any}}
