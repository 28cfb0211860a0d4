# The configuration of every node. Which of the members a pod is, it is told by VARVE_NODE_ID.
dataDirectory: /var/lib/varve/data
listen: 0.0.0.0:4520
peerListen: 0.0.0.0:4521
adminListen: 0.0.0.0:4522
members:
  - id: varve-0
    clientAddress: varve-0.varve-nodes:4520
    peerAddress: varve-0.varve-nodes:4521
  - id: varve-1
    clientAddress: varve-1.varve-nodes:4520
    peerAddress: varve-1.varve-nodes:4521
  - id: varve-2
    clientAddress: varve-2.varve-nodes:4520
    peerAddress: varve-2.varve-nodes:4521
# Pods beyond these three join them: docs/kubernetes.md, "Scale".
join: varve-0.varve-nodes:4520,varve-1.varve-nodes:4520,varve-2.varve-nodes:4520
