dataDirectory: /var/lib/varve
listen: 0.0.0.0:4520
peerListen: 0.0.0.0:4521
adminListen: 0.0.0.0:4522
members:
  - id: node-1
    clientAddress: node-1:4520
    peerAddress: node-1:4521
  - id: node-2
    clientAddress: node-2:4520
    peerAddress: node-2:4521
  - id: node-3
    clientAddress: node-3:4520
    peerAddress: node-3:4521
tls:
  certificateChain: /etc/varve-tls/tls.crt
  privateKey: /etc/varve-tls/tls.key
  trustedCertificates: /etc/varve-tls/ca.crt
