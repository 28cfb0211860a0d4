# Hourly backups of the cluster, onto your volume claim varve-backups: docs/kustomize.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - cronjob.yaml
