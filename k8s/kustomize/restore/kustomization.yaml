# Fills the first node's volume from the newest backup on your volume claim varve-backups. Apply it to a namespace
# without nodes, and the cluster once the job is complete. Do not "kubectl delete" it: the claim is the node's.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - job.yaml
