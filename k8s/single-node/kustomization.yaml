# One node, for development: nothing is replicated, and nothing is secured.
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
