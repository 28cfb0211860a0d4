apiVersion: apps/v1
kind: Deployment
metadata:
  name: varve-gateway
spec:
  template:
    spec:
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: varve-gateway
      containers:
        - name: gateway
          env:
            - name: VARVE_TLS_CERTIFICATE_CHAIN
              value: /etc/varve-tls/tls.crt
            - name: VARVE_TLS_PRIVATE_KEY
              value: /etc/varve-tls/tls.key
            - name: VARVE_CLUSTER_CERTIFICATE_CHAIN
              value: /etc/varve-tls/tls.crt
            - name: VARVE_CLUSTER_PRIVATE_KEY
              value: /etc/varve-tls/tls.key
            - name: VARVE_CLUSTER_TRUSTED_CERTIFICATES
              value: /etc/varve-trust/ca.crt
            - name: VARVE_CLUSTER_TOKEN
              valueFrom:
                secretKeyRef:
                  name: varve-gateway-access
                  key: VARVE_CLUSTER_TOKEN
                  optional: false
            - name: VARVE_ADMIN
              value: https://varve-0.varve-nodes:4522,https://varve-1.varve-nodes:4522,https://varve-2.varve-nodes:4522
          startupProbe:
            httpGet:
              scheme: HTTPS
          livenessProbe:
            httpGet:
              scheme: HTTPS
          readinessProbe:
            httpGet:
              scheme: HTTPS
          # As much as may be taken is asked for, so that a machine short of memory evicts others first.
          resources:
            requests:
              cpu: 500m
              memory: 1536Mi
            limits:
              memory: 1536Mi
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
            secretName: varve-gateway-tls
        # The authorities: those of the ConfigMap varve-trust if there is one, since the later of two files counts.
        - name: trust
          projected:
            sources:
              - secret:
                  name: varve-gateway-tls
                  optional: true
                  items: [{key: ca.crt, path: ca.crt}]
              - configMap: {name: varve-trust, optional: true}
---
apiVersion: v1
kind: Service
metadata:
  name: varve-gateway
spec:
  ports:
    - port: 80
      $patch: delete
    - name: https
      port: 443
      targetPort: http
      appProtocol: https
