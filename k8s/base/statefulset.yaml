apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: varve
  labels:
    app.kubernetes.io/name: varve
spec:
  serviceName: varve-nodes
  replicas: 3
  # All at once: a new cluster is founded when every member has answered. Updates go one by one all the same,
  # each waiting until the one before is ready.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: varve
  template:
    metadata:
      labels:
        app.kubernetes.io/name: varve
    spec:
      # Nodes flush to disk and leave; what is in flight is answered first.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      # Variables of services are not for nodes, which take VARVE_… for settings.
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          # Two of three on one machine would be lost together, and the majority with them.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: varve
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: varve
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: varve
          image: varve
          args:
            - node
            - --config
            - /etc/varve/varve.yaml
          env:
            - name: VARVE_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # Clients are told names that resolve in every namespace.
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: VARVE_CLIENT_DOMAIN
              value: $(POD_NAMESPACE).svc
            # Of pods that are none of the configured members.
            - name: VARVE_CLIENT_ADDRESS
              value: $(VARVE_NODE_ID).varve-nodes:4520
            - name: VARVE_PEER_ADDRESS
              value: $(VARVE_NODE_ID).varve-nodes:4521
            # For "varve" in a shell in the pod.
            - name: VARVE_TARGET
              value: varve-0.varve-nodes:4520,varve-1.varve-nodes:4520,varve-2.varve-nodes:4520
            # With this secret only gateways may set origins (docs/identity.md).
            - name: VARVE_SECURITY_GATEWAY_TOKENS
              valueFrom:
                secretKeyRef:
                  name: varve-gateway-tokens
                  key: tokens
                  optional: true
          ports:
            - name: grpc
              containerPort: 4520
            - name: peer
              containerPort: 4521
            - name: admin
              containerPort: 4522
          # The admin port answers from the start on. A node that only misses its majority is live: a restart
          # would not help it.
          startupProbe:
            httpGet:
              path: /live
              port: admin
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /live
              port: admin
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /ready
              port: admin
            # Holds the next pod of a rolling restart back until a DNS that caches for 30 s has forgotten this one's
            # former address. minReadySeconds does that for a Parallel set only from Kubernetes 1.34 on.
            initialDelaySeconds: 35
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
          # A node divides what the limit lets it take: "Memory" in docs/configuration.md.
          resources:
            requests:
              cpu: 500m
              memory: 2Gi
            limits:
              memory: 3Gi
          volumeMounts:
            - name: data
              mountPath: /var/lib/varve
            - name: config
              mountPath: /etc/varve
              readOnly: true
            # Nodes put nothing here. The JVM's tools (jcmd) meet it here.
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: varve
        - name: tmp
          emptyDir:
            sizeLimit: 16Mi
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/name: varve
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 20Gi
