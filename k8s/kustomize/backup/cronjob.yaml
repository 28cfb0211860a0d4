apiVersion: batch/v1
kind: CronJob
metadata:
  name: varve-backup
spec:
  schedule: "17 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {varve.io/client: "true"}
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
            - name: backup
              image: varve
              args: [backup, /backups/varve, --keep-days, "30", --deadline, "60"]
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              resources:
                requests: {cpu: 100m, memory: 1Gi}
                limits: {memory: 1Gi}
              env:
                - {name: VARVE_TARGET, value: "varve-0.varve-nodes:4520,varve-1.varve-nodes:4520,varve-2.varve-nodes:4520"}
                - {name: VARVE_TLS_CA, value: /etc/varve-trust/ca.crt}
                - {name: VARVE_TLS_CERT, value: /etc/varve-tls/tls.crt}
                - {name: VARVE_TLS_KEY, value: /etc/varve-tls/tls.key}
                - {name: VARVE_TOKEN, valueFrom: {secretKeyRef: {name: varve-backup-access, key: VARVE_TOKEN}}}
              volumeMounts:
                - {name: tmp, mountPath: /tmp}
                - {name: tls, mountPath: /etc/varve-tls, readOnly: true}
                - {name: trust, mountPath: /etc/varve-trust, readOnly: true}
                - {name: backups, mountPath: /backups}
          volumes:
            - {name: tmp, emptyDir: {sizeLimit: 16Mi}}
            - {name: tls, secret: {secretName: varve-client-tls}}
            - {name: backups, persistentVolumeClaim: {claimName: varve-backups}}
            # The authorities: those of the ConfigMap varve-trust if there is one, since the later of two files counts.
            - name: trust
              projected:
                sources:
                  - secret: {name: varve-client-tls}
                  - configMap: {name: varve-trust, optional: true}
