# Whoever drains machines takes one node at a time: a second one would take the majority along.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: varve
  labels:
    app.kubernetes.io/name: varve
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: varve
---
# Whoever drains machines leaves a gateway to go to.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: varve-gateway
  labels:
    app.kubernetes.io/name: varve-gateway
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: varve-gateway
