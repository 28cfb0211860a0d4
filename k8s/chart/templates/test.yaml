# "helm test": a majority answers, and all nodes hold the same history. It appends nothing.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "varve.name" . }}-test
  labels:
    varve.io/client: "true"
    {{- include "varve.releaseLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: test
spec: {{- include "varve.errand" (list . "varve head --deadline 60; varve verify --deadline 60") | nindent 2 }}
