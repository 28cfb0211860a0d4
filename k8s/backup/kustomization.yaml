# Hourly backups of the cluster of k8s/production, onto your volume claim varve-backups. The secret
# varve-backup-access has their token: docs/kustomize.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - cronjob.yaml
