apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-varve-0
  labels: {app.kubernetes.io/name: varve}
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 20Gi}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: varve-restore
spec:
  backoffLimit: 0
  # A pod that has ended keeps its claims from being deleted.
  ttlSecondsAfterFinished: 3600
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: restore
          image: varve
          args: [restore, /backups/varve, --config, /dev/null]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 100m, memory: 1Gi}
            limits: {memory: 1Gi}
          env:
            - {name: VARVE_NODE_ID, value: varve-0}
            - {name: VARVE_DATA_DIRECTORY, value: /var/lib/varve/data}
            - name: VARVE_MEMBERS
              value: |-
                - {id: varve-0, clientAddress: "varve-0.varve-nodes:4520", peerAddress: "varve-0.varve-nodes:4521"}
                - {id: varve-1, clientAddress: "varve-1.varve-nodes:4520", peerAddress: "varve-1.varve-nodes:4521"}
                - {id: varve-2, clientAddress: "varve-2.varve-nodes:4520", peerAddress: "varve-2.varve-nodes:4521"}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: data, mountPath: /var/lib/varve}
            - {name: backups, mountPath: /backups}
      volumes:
        - {name: tmp, emptyDir: {sizeLimit: 16Mi}}
        - {name: data, persistentVolumeClaim: {claimName: data-varve-0}}
        - {name: backups, persistentVolumeClaim: {claimName: varve-backups}}
