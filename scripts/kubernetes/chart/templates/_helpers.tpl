{{- define "karasu.labels" -}}
app.kubernetes.io/name: karasu
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "karasu.home" -}}
/var/lib/karasu/{{ required "set storage.home" .Values.storage.home }}
{{- end }}

{{- define "karasu.config" -}}
{{- $config := deepCopy .Values.config }}
{{- $_ := required "set config.organisation" $config.organisation }}
{{- if .Values.api.tlsSecret }}
{{- $_ = set $config "api" (dict "tcp" ":7747" "tls_cert" "/etc/karasu/tls/tls.crt" "tls_key" "/etc/karasu/tls/tls.key") }}
{{- else }}
{{- $_ = set $config "api" (dict "tcp" ":7747" "url" (printf "https://%s.%s.svc:7747" .Release.Name .Release.Namespace)) }}
{{- end }}
{{- $listen := ternary "/ip4/0.0.0.0/tcp/4747" "/ip4/127.0.0.1/tcp/4747" (or .Values.peers.enabled (not (empty $config.circle))) }}
{{- $config = mergeOverwrite $config (dict "metrics" (dict "listen" ":9464") "network" (dict "listen" (list $listen))) }}
{{- if $config.web }}{{ $_ = set $config.web "listen" ":7749" }}{{ end }}
{{- /* Helm reads every number as a float, which integer settings reject. */}}
{{- regexReplaceAll "(?m)( = -?\\d+)\\.0$" (toToml $config) "${1}" }}
{{- end }}

{{- define "karasu.container" -}}
image: {{ required "set image to your build of scripts/container/Containerfile" .Values.image | quote }}
env:
  - {name: KARASU_HOME, value: {{ include "karasu.home" . | quote }}}
  - {name: XDG_CACHE_HOME, value: /tmp/cache}
  {{- range .Values.env }}
  - {{ toJson . }}
  {{- end }}
resources: {{ toJson .Values.resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}
