apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "karasu.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "karasu.labels" . | nindent 4 }}
data:
  config.toml: |
    {{- include "karasu.config" . | nindent 4 }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "karasu.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # it holds the organisation's key
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.storage.className }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: {{ quote .Values.storage.size }}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "karasu.labels" . | nindent 4 }}
spec:
  replicas: 1 # only one daemon may use a home
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "karasu.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "karasu.labels" . | fromYaml) .Values.podLabels | toJson }}
      annotations: {{ merge (dict "checksum/config" (include "karasu.config" . | sha256sum) "kubectl.kubernetes.io/default-container" "daemon") .Values.podAnnotations | toJson }}
    spec:
      serviceAccountName: {{ .Release.Name }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch # Always would make the key group-readable
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        - name: init
          args: [init, --if-missing, --local, {{ print "--org=" .Values.config.organisation | quote }}]
          {{- include "karasu.container" . | nindent 10 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/karasu}
      containers:
        - name: daemon
          args: [daemon]
          {{- include "karasu.container" . | nindent 10 }}
          envFrom: {{ toJson .Values.envFrom }}
          ports:
            - {name: api, containerPort: 7747}
            - {name: web, containerPort: 7749}
            - {name: metrics, containerPort: 9464}
            - {name: peers, containerPort: 4747}
          startupProbe: # allows an hour for a migration
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe: # not /readyz: trouble with peers must not disconnect jobs
            tcpSocket: {port: api}
            periodSeconds: 2
          volumeMounts:
            - {name: data, mountPath: /var/lib/karasu}
            - {name: config, mountPath: "{{ include "karasu.home" . }}/config.toml", subPath: config.toml, readOnly: true}
            {{- if .Values.api.tlsSecret }}
            - {name: tls, mountPath: /etc/karasu/tls, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: {{ .Release.Name }}}
        - name: config
          configMap: {name: {{ .Release.Name }}}
        {{- with .Values.api.tlsSecret }}
        - name: tls
          secret:
            secretName: {{ quote . }}
            defaultMode: 0440
        {{- end }}
        - name: tmp
          emptyDir: {}
