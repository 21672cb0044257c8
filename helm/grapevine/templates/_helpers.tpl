{{/* In a subchart, .Chart.Name is the alias, which may have capital letters. */}}
{{- define "grapevine.name" -}}
{{- default (lower .Chart.Name) .Values.nameOverride | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* Truncated so that "-requester" and the hash that a StatefulSet appends still fit in 63 characters. */}}
{{- define "grapevine.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 42 | trimSuffix "-" }}
{{- else if contains (include "grapevine.name" .) .Release.Name -}}
{{- .Release.Name | trunc 42 | trimSuffix "-" }}
{{- else -}}
{{- printf "%s-%s" .Release.Name (include "grapevine.name" .) | trunc 42 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "grapevine.peersService" -}}
{{ include "grapevine.fullname" . }}-peers
{{- end }}

{{- define "grapevine.secret" -}}
{{ default (include "grapevine.fullname" .) .Values.existingSecret }}
{{- end }}

{{/* Not empty if the given configuration opens HTTP to every client. */}}
{{- define "grapevine.open" -}}
{{- if dig "grapevine" "access" "open" false (. | default dict) }}true{{ end }}
{{- end }}

{{- define "grapevine.selectorLabels" -}}
app.kubernetes.io/name: {{ include "grapevine.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: peer
{{- end }}

{{- define "grapevine.chartLabels" -}}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{ include "grapevine.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The labels of every object. Selectors and claim templates cannot change, so they have only the selector labels. */}}
{{- define "grapevine.labels" -}}
{{- merge (include "grapevine.chartLabels" . | fromYaml) (.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{/* The common labels, overridden by an object's own labels. The argument is a list of the chart's context and those labels. */}}
{{- define "grapevine.labelsWith" -}}
{{- mergeOverwrite (include "grapevine.labels" (first .) | fromYaml) (last . | default dict) | toYaml }}
{{- end }}

{{/* The path below which the requesters serve HTTP, without a slash at the end. It does not apply to the management port. */}}
{{- define "grapevine.contextPath" -}}
{{- .Values.ingress.path | default "" | trimSuffix "/" }}
{{- end }}

{{- define "grapevine.image" -}}
{{ required "Set image.repository in your values file. No image is published, and docs/guides/kubernetes.md says how to build one." .Values.image.repository }}:{{ default .Chart.AppVersion .Values.image.tag }}
{{- with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{- define "grapevine.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{ default (include "grapevine.fullname" .) .Values.serviceAccount.name }}
{{- else -}}
{{ default "default" .Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{/* The bootstrap addresses: this release's headless service, followed by any configured addresses. */}}
{{- define "grapevine.bootstrap" -}}
{{- $own := printf "/dns/%s.%s.svc/tcp/4001" (include "grapevine.peersService" .) .Release.Namespace -}}
{{- prepend .Values.bootstrap $own | join "," }}
{{- end }}

{{/* The multiaddr included in invitations. The argument is .Values.joinService. */}}
{{- define "grapevine.outsideAddress" -}}
{{- $protocol := "dns" }}
{{- if contains ":" .host }}{{ $protocol = "ip6" }}{{ else if regexMatch "^[0-9.]+$" .host }}{{ $protocol = "ip4" }}{{ end }}
{{- $port := 4001 }}
{{- if eq .type "NodePort" }}
{{- $port = required "Invitations need the port as well as joinService.host. Set joinService.nodePort." .nodePort }}
{{- end }}
{{- printf "/%s/%s/tcp/%d" $protocol .host (int $port) }}
{{- end }}

{{/* Not empty if the given pod asks for a device such as a GPU, by a claim or an extended resource like nvidia.com/gpu. */}}
{{- define "grapevine.needsDevice" -}}
{{- if .spec.resourceClaims }}true{{ end }}
{{- range concat .spec.containers (.spec.initContainers | default list) }}
{{- range $name, $amount := (.resources).limits }}
{{- if and (contains "/" $name) $amount (ne (toString $amount) "0") }}true{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The allowed host names: those of the service and the ingress, plus any in the configuration, because the environment variable
would otherwise override them.
The argument is a list of the chart's context and the configuration.
*/}}
{{- define "grapevine.allowedHosts" -}}
{{- $root := first . -}}
{{- $configuration := last . | default dict -}}
{{- $name := include "grapevine.fullname" $root -}}
{{- $full := printf "%s.%s" $name $root.Release.Namespace -}}
{{- $own := list $name $full (printf "%s.svc" $full) (printf "%s.svc.cluster.local" $full) -}}
{{- $nested := dig "grapevine" "rest" "allowed-hosts" "" $configuration | join "," -}}
{{- $flat := get $configuration "grapevine.rest.allowed-hosts" | join "," -}}
{{- concat $own $root.Values.ingress.hosts (list $nested $flat) | compact | join "," -}}
{{- end }}

{{/*
A group is a set of identical pods: the requesters, or one pool of workers. This renders a group's values, merged over the
defaults, with its labels and selector. The argument is a list of the chart's context, the labels that identify the group, and its
values.
*/}}
{{- define "grapevine.group" -}}
{{- $root := first . }}
{{- $own := index . 1 }}
{{- $defaults := set (deepCopy $root.Values.podDefaults) "configuration" (deepCopy ($root.Values.configuration | default dict)) }}
{{- $group := mergeOverwrite $defaults (deepCopy (last .)) }}
{{- $_ := set $group "labels" (merge (include "grapevine.labels" $root | fromYaml) $own) }}
{{- $_ := set $group "selector" (merge (include "grapevine.selectorLabels" $root | fromYaml) $own) }}
{{- toYaml $group }}
{{- end }}

{{/* The drain limit of the given group. Only drainLimitSeconds may set it, so that the pod's grace period is always longer. */}}
{{- define "grapevine.drainLimitSeconds" -}}
{{- if regexMatch "(?i)drain[-_]?limit\"" (toJson (list .configuration .extraEnv)) }}
{{- fail (printf "%s has grapevine.jobs.drain-limit in its configuration or extraEnv, which does not adjust the pod's grace period. Set drainLimitSeconds instead." .name) }}
{{- end }}
{{- if not (kindIs "invalid" .drainLimitSeconds) }}{{ int .drainLimitSeconds }}{{ else if .image }}600{{ else }}20{{ end }}
{{- end }}

{{/*
Environment variables that scale the disk quotas to the given group's volume. Each quota is a percentage of the space left after
the peer's reserve. The per-client quota is part of the quota for all waiting jobs, and max-kept-size applies three times: to
succeeded jobs, dead jobs and used payloads. The quotas therefore add up to 100 %, but retained files are evicted when accepted
jobs need the space. A variable would override the user's own setting, so it is omitted if that setting appears in any spelling.
*/}}
{{- define "grapevine.quotas" -}}
{{- $given := regexReplaceAll "[-_.]" (toJson (list .configuration .extraEnv) | lower) "" }}
{{- if and .persistence.enabled (not (regexMatch `grapevinestorageurl|storage":{[^{}]*"url"|"storageurl"` $given)) }}
{{- $units := dict "M" 1000000 "G" 1000000000 "T" 1000000000000 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $size := .persistence.size }}
{{- $mebibytes := div (mul (regexFind "[0-9]+" $size | atoi) (get $units (regexFind "[A-Za-z]+" $size))) $units.Mi }}
{{- $usable := sub $mebibytes (min 128 (div $mebibytes 2)) }}
{{- range $name, $percent := dict "JOBS_MAXWAITINGSIZE" 40 "JOBS_MAXCLIENTWAITINGSIZE" 30 "STORAGE_MAXKEPTSIZE" 5 "STORAGE_MAXRESULTSSIZE" 40 "WORKER_MAXRESULTSDISK" 5 }}
{{- if not (contains (splitList "_" $name | last | lower) $given) }}
- name: GRAPEVINE_{{ $name }}
  value: {{ max 1 (div (mul $usable $percent) 100) }}MB
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The groups of workers, as a list. */}}
{{- define "grapevine.pools" -}}
{{- $pools := list }}
{{- range $name, $given := .Values.workers }}
{{- /* A pool that is null has been removed. */}}
{{- if kindIs "map" $given }}
{{- $pool := mergeOverwrite (deepCopy $.Values.poolDefaults) (deepCopy $given) }}
{{- $pool = mergeOverwrite $pool (dict
      "role" "worker"
      "pool" $name
      "name" (printf "%s-worker-%s" (include "grapevine.fullname" $) $name)
      "kind" "Deployment"
      "persistence" (dict "enabled" false)) }}
{{- $labels := dict "grapevine/role" "worker" "grapevine/pool" $name }}
{{- $pools = append $pools (include "grapevine.group" (list $ $labels $pool) | fromYaml) }}
{{- end }}
{{- end }}
{{- toYaml $pools }}
{{- end }}

{{/* The group of the requesters. */}}
{{- define "grapevine.requester" -}}
{{- $requester := mergeOverwrite (deepCopy .Values.requester) (dict
      "role" "requester"
      "name" (printf "%s-requester" (include "grapevine.fullname" .))
      "kind" "StatefulSet") }}
{{- include "grapevine.group" (list . (dict "grapevine/role" "requester") $requester) }}
{{- end }}
