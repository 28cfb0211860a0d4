# A gateway that serves only this machine. For other machines, replace this file with one from "varve certs --members",
# as docs/installation.md shows. docs/gateway-reference.md explains every key.
listen: 127.0.0.1:4580
# /metrics.
adminListen: 127.0.0.1:4582
targets: 127.0.0.1:4520
identity:
  # Made by: varve token keygen --out /etc/varve/signing-keys.json
  signingKeys: /etc/varve/signing-keys.json
