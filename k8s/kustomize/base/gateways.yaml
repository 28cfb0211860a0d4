# In front of the gateways belongs an ingress of yours.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: varve-gateway
  labels:
    app.kubernetes.io/name: varve-gateway
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: varve-gateway
  template:
    metadata:
      labels:
        app.kubernetes.io/name: varve-gateway
    spec:
      # Clients are told to go elsewhere, and given the time to.
      terminationGracePeriodSeconds: 40
      automountServiceAccountToken: false
      # Variables of services are not for gateways, which take VARVE_… for settings.
      enableServiceLinks: false
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: varve-gateway
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: varve-gateway
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: gateway
          image: varve
          args:
            - gateway
            - --config
            - /etc/varve/gateway.yaml
          env:
            - name: VARVE_ADMIN_LISTEN
              value: 0.0.0.0:4582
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
          ports:
            - name: http
              containerPort: 4580
            - name: admin
              containerPort: 4582
          startupProbe:
            httpGet:
              path: /live
              port: http
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /live
              port: http
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Ready from the first answer of a node until it stops, also while the cluster has no majority.
          readinessProbe:
            httpGet:
              path: /ready
              port: http
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          # Services learn only a moment later that a pod ends, and send callers here until then.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "5"]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          # A gateway divides what the limit lets it take: "Memory" in docs/gateway-reference.md.
          # As much as may be taken is asked for, so that a machine short of memory evicts others first.
          resources:
            requests:
              cpu: 500m
              memory: 1536Mi
            limits:
              memory: 1536Mi
          volumeMounts:
            - name: config
              mountPath: /etc/varve
              readOnly: true
            - name: keys
              mountPath: /etc/varve-keys
              readOnly: true
            - name: tmp
              mountPath: /tmp
            - name: tls
              mountPath: /etc/varve-tls
              readOnly: true
            - name: trust
              mountPath: /etc/varve-trust
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: varve-gateway
        - name: keys
          secret:
            secretName: varve-gateway-keys
            defaultMode: 0440
        - name: tmp
          emptyDir:
            sizeLimit: 16Mi
        - name: tls
          secret:
            secretName: varve-gateway-tls
        # The authorities: those of the ConfigMap varve-trust if there is one, since the later of two files counts.
        - name: trust
          projected:
            sources:
              - secret: {name: varve-gateway-tls}
              - configMap: {name: varve-trust, optional: true}
