# Three nodes and two gateways, with TLS, tokens and network policies. Apply it to a namespace of its own, from an
# overlay that sets the image: docs/kustomize.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - secrets.yaml
  - services.yaml
  - statefulset.yaml
  - gateways.yaml
  - disruption.yaml
  - network.yaml

# The names carry a hash of the content, so a change restarts the pods, one by one.
configMapGenerator:
  - name: varve
    files:
      - varve.yaml
  - name: varve-gateway
    files:
      - gateway.yaml

replacements:
  - source: {kind: Job, name: varve-secrets, fieldPath: spec}
    targets:
      - select: {kind: CronJob, name: varve-secrets}
        fieldPaths: [spec.jobTemplate.spec]
