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
