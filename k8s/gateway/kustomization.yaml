# Gateways over the cluster of k8s/base, in the same namespace. They keep nothing: any number will do, and a browser
# may reach any of them. What they share is the keys they sign tokens with, which is a secret of yours:
# docs/gateway.md says how to make it.
#
# In front of them belongs an ingress of yours that speaks TLS: browsers have no keys on plain HTTP.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - deployment.yaml
  - service.yaml
  - disruption.yaml

configMapGenerator:
  - name: varve-gateway
    files:
      - gateway.yaml
