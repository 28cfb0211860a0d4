apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: varve
spec:
  template:
    spec:
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: varve
      containers:
        - name: varve
          env:
            - name: VARVE_TLS_CERTIFICATE_CHAIN
              value: /etc/varve-tls/tls.crt
            - name: VARVE_TLS_PRIVATE_KEY
              value: /etc/varve-tls/tls.key
            - name: VARVE_TLS_TRUSTED_CERTIFICATES
              value: /etc/varve-trust/ca.crt
            - name: VARVE_SECURITY_ADMINISTRATOR_HASHES
              valueFrom:
                secretKeyRef:
                  name: varve-access
                  key: VARVE_SECURITY_ADMINISTRATOR_HASHES
                  optional: false
            - name: VARVE_SECURITY_GATEWAY_TOKENS
              valueFrom:
                secretKeyRef:
                  name: varve-access
                  key: VARVE_SECURITY_GATEWAY_TOKENS
                  optional: false
            - name: VARVE_SECURITY_BACKUP_HASHES
              valueFrom:
                secretKeyRef:
                  name: varve-access
                  key: VARVE_SECURITY_BACKUP_HASHES
                  optional: true
            # For "varve" in a shell in the pod.
            - name: VARVE_TLS_CA
              value: /etc/varve-trust/ca.crt
            - name: VARVE_TLS_CERT
              value: /etc/varve-tls/tls.crt
            - name: VARVE_TLS_KEY
              value: /etc/varve-tls/tls.key
          # As much as may be taken is asked for, so that a machine short of memory evicts others first.
          resources:
            requests:
              cpu: "2"
              memory: 4Gi
            limits:
              memory: 4Gi
          volumeMounts:
            - name: tls
              mountPath: /etc/varve-tls
              readOnly: true
            - name: trust
              mountPath: /etc/varve-trust
              readOnly: true
      volumes:
        - name: tls
          secret:
            secretName: varve-tls
        # The authorities: those of the ConfigMap varve-trust if there is one, since the later of two files counts.
        - name: trust
          projected:
            sources:
              - secret:
                  name: varve-tls
                  optional: true
                  items: [{key: ca.crt, path: ca.crt}]
              - configMap: {name: varve-trust, optional: true}
