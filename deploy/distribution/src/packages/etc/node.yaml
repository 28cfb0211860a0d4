# One node that serves only this machine, without TLS or tokens. For a cluster, or for other machines, replace this file
# with one from "varve certs --members", as docs/installation.md shows. docs/configuration.md explains every key.
nodeId: node-1
dataDirectory: /var/lib/varve
# /live, /ready and /metrics.
adminListen: 127.0.0.1:4522
members:
  - id: node-1
    clientAddress: 127.0.0.1:4520
    peerAddress: 127.0.0.1:4521
