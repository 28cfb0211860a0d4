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
            - name: VARVE_CLUSTER_TOKEN
              valueFrom:
                secretKeyRef:
                  name: varve-gateway-tokens
                  key: token
                  optional: true
          ports:
            - name: http
              containerPort: 4580
          startupProbe:
            httpGet:
              path: /live
              port: http
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /live
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Ready from the first answer of a node until it stops, also while the cluster has no majority.
          readinessProbe:
            httpGet:
              path: /ready
              port: http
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
          resources:
            requests:
              cpu: 250m
              memory: 1Gi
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
