# The daemon and the elastic controller in one pod. Requires rbac.yaml, an image named
# karasu:latest on the nodes (scripts/container), and an API token:
#
#   kubectl create secret generic karasu-api --namespace karasu --from-literal=token="$(openssl rand -hex 32)"
#
# It only advises. To scale jobs, apply rbac-apply.yaml and set --mode=apply below.
apiVersion: v1
kind: ConfigMap
metadata:
  name: karasu
  namespace: karasu
data:
  config.toml: |
    organisation = "example"

    [network]
    # No peers. Remove these three lines to learn from other organisations.
    listen = ["/ip4/127.0.0.1/tcp/0"]
    mdns = false
    dht = false

    [api]
    tcp = "0.0.0.0:7747" # where jobs report, with a token and the daemon's own certificate

    [elastic]
    # Total capacity for training jobs; unlimited if unset.
    # cores = 400
    # memory = "1600GiB"
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: karasu
  namespace: karasu
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 2Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: karasu
  namespace: karasu
spec:
  replicas: 1 # a home is one daemon's
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: karasu}
  template:
    metadata:
      labels: {app: karasu}
    spec:
      serviceAccountName: karasu-elastic
      automountServiceAccountToken: false # the controller gets it, the daemon does not
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Otherwise every start makes the key group-readable, and the daemon rejects it.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # Creates the organisation's key before the daemon's mount points appear in the home.
      initContainers:
        - name: init
          image: karasu:latest
          imagePullPolicy: IfNotPresent
          args: [init, --if-missing, --org=example, --home=/var/lib/karasu/home]
          resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 256Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: home, mountPath: /var/lib/karasu}
      containers:
        - name: daemon
          image: karasu:latest
          imagePullPolicy: IfNotPresent
          args: [daemon, --home=/var/lib/karasu/home]
          ports:
            - {name: api, containerPort: 7747}
          resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 2Gi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: home, mountPath: /var/lib/karasu}
            - {name: config, mountPath: /var/lib/karasu/home/config.toml, subPath: config.toml, readOnly: true}
            - {name: api, mountPath: /var/lib/karasu/home/api.token, subPath: token, readOnly: true}
        - name: controller
          image: karasu:latest
          imagePullPolicy: IfNotPresent
          # Add --namespace=NAME if the roles are bound in one namespace only.
          args: [elastic, controller, --home=/var/lib/karasu/home, --mode=advise]
          resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: home, mountPath: /var/lib/karasu}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      volumes:
        - name: home
          persistentVolumeClaim: {claimName: karasu}
        - name: config
          configMap: {name: karasu}
        - name: api
          secret: {secretName: karasu-api}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
---
apiVersion: v1
kind: Service
metadata:
  name: karasu
  namespace: karasu
spec:
  selector: {app: karasu}
  ports:
    - {name: api, port: 7747, targetPort: api}
