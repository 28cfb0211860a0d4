# A gateway for browsers and devices, as the manual's page "The gateway" explains.
listen: 0.0.0.0:4580
# /metrics. With the cluster's certificates in "cluster", use 0.0.0.0 to let Prometheus in.
adminListen: 127.0.0.1:4582
targets: node-1.example:4520,node-2.example:4520,node-3.example:4520
identity:
  # Made by: varve token keygen --out /etc/varve/signing-keys.json
  signingKeys: /etc/varve/signing-keys.json
