# The overlay "production", scraped by the Prometheus Operator, which must be installed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../production
  - monitors.yaml
