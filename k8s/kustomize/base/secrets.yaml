# A job creates the missing secrets, and a daily copy of it renews the certificates. Both leave alone the certificates
# and tokens that you have created yourself.
apiVersion: batch/v1
kind: Job
metadata:
  name: varve-secrets
  annotations:
    # In the wave of the pods, which wait for their secrets.
    argocd.argoproj.io/hook: Sync
    kustomize.toolkit.fluxcd.io/force: enabled
spec:
  backoffLimit: 1
  # A job cannot be changed, so it must be gone before the next "kubectl apply".
  ttlSecondsAfterFinished: 100
  # A pod that cannot start would otherwise block every later run.
  activeDeadlineSeconds: 600
  template:
    metadata:
      labels: {app.kubernetes.io/component: secrets}
    spec:
      restartPolicy: Never
      serviceAccountName: varve-secrets
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: secrets
          image: varve
          args:
            - kubernetes-secrets
            - --name=varve
            - --signing-keys
            - --tokens
            - --days=730
            # Pods one by one: OpenSSL and Node.js take no wildcard that a single label follows.
            - "--host=varve-node,localhost,\
              varve,varve-nodes,\
              varve.$(POD_NAMESPACE),varve-nodes.$(POD_NAMESPACE),\
              varve.$(POD_NAMESPACE).svc,varve-nodes.$(POD_NAMESPACE).svc,\
              varve.$(POD_NAMESPACE).svc.cluster.local,varve-nodes.$(POD_NAMESPACE).svc.cluster.local,\
              *.varve-nodes.$(POD_NAMESPACE),\
              *.varve-nodes.$(POD_NAMESPACE).svc,\
              *.varve-nodes.$(POD_NAMESPACE).svc.cluster.local,\
              varve-0.varve-nodes,varve-1.varve-nodes,varve-2.varve-nodes,varve-3.varve-nodes,\
              varve-4.varve-nodes,varve-5.varve-nodes,varve-6.varve-nodes"
            - "--gateway-host=varve-gateway,\
              varve-gateway.$(POD_NAMESPACE),\
              varve-gateway.$(POD_NAMESPACE).svc,\
              varve-gateway.$(POD_NAMESPACE).svc.cluster.local,\
              localhost"
          env:
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 512Mi}
          volumeMounts: [{name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {sizeLimit: 16Mi}}]
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: varve-secrets
spec:
  schedule: "43 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    # kustomization.yaml copies the job's spec here.
    spec: {}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: varve-secrets
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: varve-secrets
rules:
  # Kubernetes cannot restrict "create" to names.
  - {apiGroups: [""], resources: [secrets, configmaps], verbs: [create]}
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, update]
    resourceNames:
      - varve-gateway-keys
      - varve-access
      - varve-administrator
      - varve-backup-access
      - varve-gateway-access
      - varve-authorities
      - varve-tls
      - varve-gateway-tls
      - varve-client-tls
  - {apiGroups: [""], resources: [configmaps], verbs: [get, update], resourceNames: [varve-trust]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: varve-secrets
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: varve-secrets}
subjects: [{kind: ServiceAccount, name: varve-secrets}]
