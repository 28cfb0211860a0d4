# A node of a Varve cluster. The same file serves every machine: which member each is, it is told by
# VARVE_NODE_ID in /etc/default/varve. docs/configuration.md explains every key.
nodeId: node-1
dataDirectory: /var/lib/varve
listen: 0.0.0.0:4520
peerListen: 0.0.0.0:4521
# /live, /ready and /metrics.
adminListen: 127.0.0.1:4522

# Every machine, by a name or an address at which the others and the clients reach it.
members:
  - id: node-1
    clientAddress: node-1.example:4520
    peerAddress: node-1.example:4521
  - id: node-2
    clientAddress: node-2.example:4520
    peerAddress: node-2.example:4521
  - id: node-3
    clientAddress: node-3.example:4520
    peerAddress: node-3.example:4521
