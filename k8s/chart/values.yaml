# docs/kubernetes-reference.md explains these. Every object is named after the release, written NAME here.

# NAME, if not the release's. Changing it later starts another, empty cluster.
fullnameOverride: ""
# "enabled" is accepted for a parent chart's "condition: varve.enabled", and has no other effect.

# Required: the image that you have built and pushed, with its tag or digest.
image: ""
# Names of secrets for its registry.
imagePullSecrets: []

# For all pods, those of jobs too.
podLabels: {}
# True where the platform assigns runAsUser and fsGroup, as OpenShift does. Otherwise they and runAsGroup are 10001.
arbitraryUid: false
# Merged over the chart's, which pass the Pod Security level "restricted".
# On existing volumes change fsGroup together with runAsUser: only then does Kubernetes make the files writable.
podSecurityContext: {}
containerSecurityContext: {}

nodes:
  # 1, 3, 5 or 7. An upgrade changes the members to match; from or to 1 it takes a restore.
  replicas: 3
  storage:
    # Neither can be changed by an upgrade: "Enlarge the volumes" in docs/kubernetes.md.
    size: 20Gi
    className: ""
  # A node divides what the limit lets it take. As much is requested, so that a machine short of memory evicts others first.
  resources:
    requests: {cpu: "2", memory: 4Gi}
    limits: {memory: 4Gi}
  # False only for trials: two nodes on one machine are lost together, and the majority with them.
  onePerMachine: true
  # For how long the cluster's DNS may answer with a pod's former address. A rolling restart waits that long for each pod.
  dnsCacheSeconds: 30
  # More settings of docs/configuration.md, such as {limits: {payloadBytes: 256KiB}}.
  config: {}
  env: []
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

gateways:
  # 0 = none.
  replicas: 2
  resources:
    requests: {cpu: 500m, memory: 1536Mi}
    limits: {memory: 1536Mi}
  # More settings of docs/gateway-reference.md, such as {allowedOrigins: "https://app.example.com"}.
  config: {}
  # More files, such as the tokenFile and certificates of config.otherClusters.
  volumes: []
  volumeMounts: []
  env: []
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

# The providers whose logins gateways take, as in docs/logins.md:
# - {issuer: "https://login.example.com", audience: shop, read: "users/{sub}/", append: "users/{sub}/",
#    appendTypes: NoteWritten, appendTags: none}
logins: []

spreadOverZones: true
networkPolicies: true
clusterDomain: cluster.local

tls:
  # generate: a job of the chart issues and renews them. certManager: Certificates of tls.issuerRef.
  # given: your secrets NAME-tls, NAME-gateway-tls and NAME-client-tls. none: insecure, without TLS or tokens.
  mode: generate
  # With generate: names of your choice. The first authority signs, all are trusted.
  authorities: [first]
  # With generate and certManager: how long certificates last, and further DNS names for the nodes.
  days: 730
  extraNames: []
  # With certManager, such as {kind: Issuer, name: my-authority}.
  issuerRef: {}
  # With certManager and given: your ConfigMap whose ca.crt has the trusted authorities.
  # Default: NAME-trust if it exists, else the ca.crt beside each certificate.
  trust: ""
  # The DNS name that marks a certificate as a node's. Default: NAME-node.NAMESPACE; with given, varve-node.
  nodeName: ""

tokens:
  # False: your secrets NAME-access, NAME-gateway-access, NAME-gateway-keys and, for backups, NAME-backup-access.
  generate: true

ingress:
  # The gateways' public name; empty = no Ingress.
  host: ""
  className: ""
  # The secret with the certificate for that name; empty = your controller's default.
  tlsSecret: ""
  # Gateways speak HTTPS unless tls.mode is none. Your controller may need to be told so here.
  annotations: {}
  paths: [/v1, /console, /varve-local.js, /openapi.json]

monitoring:
  # ServiceMonitors, for the Prometheus Operator.
  enabled: false
  # And the alerts, as a PrometheusRule.
  alerts: true
  # On both, for Prometheus to select them, such as {release: kube-prometheus-stack}.
  labels: {}
  # On every alert, for Alertmanager to route it.
  alertLabels: {}

backup:
  # s3://BUCKET/PREFIX, or a directory below /backups; empty = no backups.
  target: ""
  schedule: "17 * * * *"
  keepDays: 30
  # The rest holds for a restore too.
  # What is mounted at /backups, such as {persistentVolumeClaim: {claimName: varve-backups}}.
  volume: {}
  # Your secret with AWS_ACCESS_KEY_ID and the other variables of docs/recovery-reference.md.
  secret: ""
  # Your secret with the key file backup.key (docs/backup-encryption.md); empty = no encryption.
  keySecret: ""
  # For a role in place of keys.
  serviceAccountName: ""
  # Such as [--s3-credentials, web-identity] or [--keep, "48"]. A restore omits those that only a backup has.
  flags: []
  resources:
    requests: {cpu: 100m, memory: 1Gi}
    limits: {memory: 1Gi}

# Lets presence, the gateways' records of tokens and projections' leases expire: docs/rules.md.
housekeeping: false

restore:
  # A backup's target. A new cluster starts from its newest backup; an installed one ignores this.
  from: ""
  # Such as [--until-time, "2026-12-22T03:00:00Z"]. Each replaces the same flag of backup.flags.
  flags: []
