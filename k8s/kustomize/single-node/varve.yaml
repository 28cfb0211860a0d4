dataDirectory: /var/lib/varve/data
listen: 0.0.0.0:4520
peerListen: 0.0.0.0:4521
adminListen: 0.0.0.0:4522
members:
  - id: varve-0
    clientAddress: varve-0.varve-nodes:4520
    peerAddress: varve-0.varve-nodes:4521
