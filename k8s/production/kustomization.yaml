# Three nodes and two gateways with TLS and tokens. docs/kubernetes.md says which secrets they need.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../base
  - ../gateway
  - network.yaml

patches:
  - path: nodes.yaml
  - path: gateways.yaml
