listen: 0.0.0.0:4580
adminListen: 0.0.0.0:4582
targets: node-1:4520,node-2:4520,node-3:4520
admin: https://node-1:4522,https://node-2:4522,https://node-3:4522
tls:
  certificateChain: /etc/varve-tls/tls.crt
  privateKey: /etc/varve-tls/tls.key
cluster:
  certificateChain: /etc/varve-tls/tls.crt
  privateKey: /etc/varve-tls/tls.key
  trustedCertificates: /etc/varve-tls/ca.crt
identity:
  signingKeys: /etc/varve-tls/keys.json
