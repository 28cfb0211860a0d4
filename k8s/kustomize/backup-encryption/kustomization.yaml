# Gives the backup and restore jobs the key file backup.key of your secret varve-backup-key: docs/kustomize.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component

patches:
  - target: {kind: CronJob, name: varve-backup}
    patch: |-
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/args/-
        value: --key-file=/etc/varve-backup-key/backup.key
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/volumeMounts/-
        value: {name: backup-key, mountPath: /etc/varve-backup-key, readOnly: true}
      - op: add
        path: /spec/jobTemplate/spec/template/spec/volumes/-
        value: {name: backup-key, secret: {secretName: varve-backup-key}}
  - target: {kind: Job, name: varve-restore}
    patch: |-
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --key-file=/etc/varve-backup-key/backup.key
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: backup-key, mountPath: /etc/varve-backup-key, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: backup-key, secret: {secretName: varve-backup-key}}
