global:
  scrape_interval: 10s
  evaluation_interval: 10s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: varve
    scheme: https
    tls_config:
      server_name: varve-node
      ca_file: /etc/varve-tls/ca.crt
      cert_file: /etc/varve-tls/tls.crt
      key_file: /etc/varve-tls/tls.key
    static_configs:
      - targets: ["node-1:4522", "node-2:4522", "node-3:4522"]
  - job_name: varve-gateway
    scheme: https
    tls_config:
      server_name: varve-gateway
      ca_file: /etc/varve-tls/ca.crt
      cert_file: /etc/varve-tls/tls.crt
      key_file: /etc/varve-tls/tls.key
    static_configs:
      - targets: ["gateway-1:4582", "gateway-2:4582"]
