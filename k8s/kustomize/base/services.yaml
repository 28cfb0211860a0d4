# For clients: any node takes any call.
apiVersion: v1
kind: Service
metadata:
  name: varve
  labels:
    app.kubernetes.io/name: varve
spec:
  selector:
    app.kubernetes.io/name: varve
  ports:
    - name: grpc
      port: 4520
      targetPort: grpc
---
# For the nodes among themselves: gives each pod its name. A node must be found before it is ready, as
# it becomes ready by finding the others. Local reads go here while there is no majority.
apiVersion: v1
kind: Service
metadata:
  name: varve-nodes
  labels:
    app.kubernetes.io/name: varve
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: varve
  ports:
    - name: grpc
      port: 4520
      targetPort: grpc
    - name: peer
      port: 4521
      targetPort: peer
    - name: admin
      port: 4522
      targetPort: admin
---
# For browsers and devices, through an ingress: any gateway takes any request, and a stream may go on at another one.
apiVersion: v1
kind: Service
metadata:
  name: varve-gateway
  labels:
    app.kubernetes.io/name: varve-gateway
spec:
  selector:
    app.kubernetes.io/name: varve-gateway
  ports:
    - name: https
      port: 443
      targetPort: http
      appProtocol: https
    - name: admin
      port: 4582
      targetPort: admin
