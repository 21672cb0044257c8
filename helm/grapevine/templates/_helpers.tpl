{{- define "grapevine.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* Leaves room for "-peers-NN" and the hash that a StatefulSet appends. */}}
{{- define "grapevine.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 44 | trimSuffix "-" }}
{{- else if contains (include "grapevine.name" .) .Release.Name -}}
{{- .Release.Name | trunc 44 | trimSuffix "-" }}
{{- else -}}
{{- printf "%s-%s" .Release.Name (include "grapevine.name" .) | trunc 44 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "grapevine.peersService" -}}
{{ include "grapevine.fullname" . }}-peers
{{- end }}

{{- define "grapevine.secret" -}}
{{ default (include "grapevine.fullname" .) .Values.existingSecret }}
{{- end }}

{{/* Not empty if the configuration opens HTTP to every client. */}}
{{- define "grapevine.open" -}}
{{- if dig "grapevine" "access" "open" false .Values.configuration }}true{{ end }}
{{- end }}

{{- define "grapevine.selectorLabels" -}}
app.kubernetes.io/name: {{ include "grapevine.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: peer
{{- end }}

{{- define "grapevine.labels" -}}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{ include "grapevine.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "grapevine.image" -}}
{{- $tag := .Values.image.tag -}}
{{- /* A number in a values file is a float, which prints as 2.0260101e+07. */ -}}
{{- if kindIs "float64" $tag }}{{ $tag = int64 $tag }}{{ end -}}
{{ .Values.image.repository }}:{{ if kindIs "int64" $tag }}{{ $tag }}{{ else }}{{ default .Chart.AppVersion $tag }}{{ end }}
{{- end }}

{{- define "grapevine.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{ default (include "grapevine.fullname" .) .Values.serviceAccount.name }}
{{- else -}}
{{ default "default" .Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{/* The name of the peers of this release, then further addresses. */}}
{{- define "grapevine.bootstrap" -}}
{{- $own := printf "/dns/%s.%s.svc/tcp/4001" (include "grapevine.peersService" .) .Release.Namespace -}}
{{- prepend .Values.peer.bootstrap $own | join "," }}
{{- end }}

{{/* Empty leaves the number to the autoscaler. An upgrade repeats the running number, so it changes nothing. */}}
{{- define "grapevine.replicas" -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "grapevine.fullname" .) -}}
{{- if and (not .Values.autoscaling.enabled) (not (kindIs "invalid" .Values.replicaCount)) -}}
{{ int .Values.replicaCount }}
{{- else if $running -}}
{{ $running.spec.replicas }}
{{- else if not .Values.autoscaling.enabled -}}
3
{{- end }}
{{- end }}

{{/* The names of the service and the ingress, and those in the configuration, which the variable would hide. */}}
{{- define "grapevine.allowedHosts" -}}
{{- $name := include "grapevine.fullname" . -}}
{{- $full := printf "%s.%s" $name .Release.Namespace -}}
{{- $configuration := .Values.configuration | default dict -}}
{{- $own := list $name $full (printf "%s.svc" $full) (printf "%s.svc.cluster.local" $full) -}}
{{- $nested := dig "grapevine" "rest" "allowed-hosts" "" $configuration | join "," -}}
{{- $flat := get $configuration "grapevine.rest.allowed-hosts" | join "," -}}
{{- concat $own .Values.ingress.hosts (list $nested $flat) | compact | join "," -}}
{{- end }}
