# The base, scraped by the Prometheus Operator, which must be installed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../base
  - monitors.yaml
