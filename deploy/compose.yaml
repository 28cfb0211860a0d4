# Three nodes, two gateways, Prometheus and Grafana, with TLS and tokens. docs/containers.md has the commands.
x-varve: &varve
  image: varve
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  mem_limit: 1g
  stop_grace_period: 30s
  networks: [default, monitoring]

x-node: &node
  <<: *varve
  env_file: secrets/node.env
  # For "varve" in a shell in the container.
  environment:
    VARVE_TLS_CA: /etc/varve-tls/ca.crt
    VARVE_TLS_CERT: /etc/varve-tls/tls.crt
    VARVE_TLS_KEY: /etc/varve-tls/tls.key

x-gateway: &gateway
  <<: *varve
  command: gateway --config /etc/varve/gateway.yaml
  env_file: secrets/gateway.env
  environment:
    VARVE_HEALTHCHECK_PORT: "4580"
  healthcheck:
    test: [CMD, /opt/varve/healthcheck, https]
  volumes: [./compose:/etc/varve:ro, ./secrets/gateway:/etc/varve-tls:ro]

services:
  node-1:
    <<: *node
    command: node --config /etc/varve/node.yaml --node-id node-1
    ports: ["127.0.0.1:4520:4520"]
    volumes: [./compose:/etc/varve:ro, ./secrets/node:/etc/varve-tls:ro, node-1:/var/lib/varve]
  node-2:
    <<: *node
    command: node --config /etc/varve/node.yaml --node-id node-2
    ports: ["127.0.0.1:4530:4520"]
    volumes: [./compose:/etc/varve:ro, ./secrets/node:/etc/varve-tls:ro, node-2:/var/lib/varve]
  node-3:
    <<: *node
    command: node --config /etc/varve/node.yaml --node-id node-3
    ports: ["127.0.0.1:4540:4520"]
    volumes: [./compose:/etc/varve:ro, ./secrets/node:/etc/varve-tls:ro, node-3:/var/lib/varve]

  gateway-1:
    <<: *gateway
    ports: ["127.0.0.1:4580:4580"]
  gateway-2:
    <<: *gateway
    ports: ["127.0.0.1:4581:4580"]

  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    networks: [monitoring]
    volumes:
      - ./compose/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ./monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - ./secrets/client:/etc/varve-tls:ro
      - prometheus:/prometheus
  grafana:
    image: grafana/grafana:12.2.0
    restart: unless-stopped
    networks: [monitoring]
    ports: ["127.0.0.1:3000:3000"]
    environment:
      # Read-only and without a login, so other host names are refused (DNS rebinding).
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_SERVER_DOMAIN: localhost
      GF_SERVER_ENFORCE_DOMAIN: "true"
      # Otherwise admin/admin logs in.
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/varve.json
    volumes:
      - ./compose/grafana-datasource.yaml:/etc/grafana/provisioning/datasources/varve.yaml:ro
      - ./monitoring/dashboard.json:/etc/grafana/varve.json:ro

networks:
  # For your services.
  default:
  # Prometheus and Grafana ask for no credentials, so they are only here.
  monitoring:

volumes:
  node-1:
  node-2:
  node-3:
  prometheus:
