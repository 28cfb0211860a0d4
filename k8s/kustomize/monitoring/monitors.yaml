apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: varve
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/name: varve
  endpoints:
    - port: admin
      scheme: https
      tlsConfig:
        serverName: varve-node
        ca:
          secret: {name: varve-client-tls, key: ca.crt}
        cert:
          secret: {name: varve-client-tls, key: tls.crt}
        keySecret: {name: varve-client-tls, key: tls.key}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: varve-gateway
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/name: varve-gateway
  endpoints:
    - port: admin
      scheme: https
      tlsConfig:
        serverName: varve-gateway
        ca:
          secret: {name: varve-client-tls, key: ca.crt}
        cert:
          secret: {name: varve-client-tls, key: tls.crt}
        keySecret: {name: varve-client-tls, key: tls.key}
