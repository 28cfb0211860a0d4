# Who may connect. docs/kubernetes.md explains the labels.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: varve
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: varve
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: peer
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: varve
    - ports:
        - port: grpc
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: varve
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: varve-gateway
        - podSelector:
            matchLabels:
              varve.io/client: "true"
        - namespaceSelector:
            matchLabels:
              varve.io/client: "true"
    - ports:
        - port: admin
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: varve
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: varve-gateway
        - namespaceSelector:
            matchLabels:
              varve.io/monitoring: "true"
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: varve-gateway
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: varve-gateway
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: http
      from:
        - namespaceSelector:
            matchLabels:
              varve.io/ingress: "true"
    - ports:
        - port: admin
      from:
        - namespaceSelector:
            matchLabels:
              varve.io/monitoring: "true"
