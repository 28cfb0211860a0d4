# A cluster of one container, whose port 4520 is published on localhost.
nodeId: node-1
dataDirectory: /var/lib/varve
listen: 0.0.0.0:4520
adminListen: 0.0.0.0:4522
members:
  - id: node-1
    clientAddress: localhost:4520
    peerAddress: 127.0.0.1:4521
tls:
  certificateChain: /etc/varve-tls/tls.crt
  privateKey: /etc/varve-tls/tls.key
  trustedCertificates: /etc/varve-tls/ca.crt
