# One node without gateways, for development. Nothing is replicated.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../base

replicas:
  - name: varve
    count: 1

configMapGenerator:
  - name: varve
    behavior: replace
    files:
      - varve.yaml

patches:
  - target: {name: varve-gateway}
    patch: |
      {$patch: delete, apiVersion: v1, kind: Any, metadata: {name: any}}
  - target: {kind: StatefulSet}
    patch: |
      - {op: remove, path: /spec/template/spec/containers/0/readinessProbe/initialDelaySeconds}
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: varve}
      spec:
        template:
          spec:
            containers:
              - name: varve
                env: [{name: VARVE_TARGET, value: "varve-0.varve-nodes:4520"}]
                resources:
                  requests: {cpu: 500m, memory: 2Gi}
                  limits: {memory: 3Gi}
