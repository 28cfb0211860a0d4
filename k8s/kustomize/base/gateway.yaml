# The configuration of every gateway.
listen: 0.0.0.0:4580
targets: varve-0.varve-nodes:4520,varve-1.varve-nodes:4520,varve-2.varve-nodes:4520
admin: varve-0.varve-nodes:4522,varve-1.varve-nodes:4522,varve-2.varve-nodes:4522
identity:
  mode: keys
  signingKeys: /etc/varve-keys/keys.json
  # Who may come: keys that you register (varve token register), unless you let unknown ones register themselves.
  selfRegistration: false
  # Browsers come through an ingress that speaks TLS.
  secureCookie: always
