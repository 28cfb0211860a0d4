# "helm test": a majority answers, and all nodes hold the same history. It appends nothing.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "varve.name" . }}-test
  labels: {{ include "varve.podLabels" (list . (print "varve.io/client: 'true'\n" (include "varve.releaseLabels" .))) }}
  annotations:
    helm.sh/hook: test
spec: {{- include "varve.errand" (list . "varve head --deadline 60; varve verify --deadline 60") | nindent 2 }}
