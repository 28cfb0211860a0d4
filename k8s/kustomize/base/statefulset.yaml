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
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: varve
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
                  optional: true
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
          # As much as may be taken is asked for, so that a machine short of memory evicts others first.
          resources:
            requests:
              cpu: "2"
              memory: 4Gi
            limits:
              memory: 4Gi
          volumeMounts:
            - name: data
              mountPath: /var/lib/varve
            - name: config
              mountPath: /etc/varve
              readOnly: true
            # Nodes put nothing here. The JVM's tools (jcmd) meet it here.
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
            name: varve
        - name: tmp
          emptyDir:
            sizeLimit: 16Mi
        - name: tls
          secret:
            secretName: varve-tls
        # The authorities: those of the ConfigMap varve-trust if there is one, since the later of two files counts.
        - name: trust
          projected:
            sources:
              - secret: {name: varve-tls}
              - configMap: {name: varve-trust, optional: true}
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
