{{- if .Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "grapevine.fullname" . | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "grapevine.labelsWith" (list . .Values.prometheusRule.labels) | nindent 4 }}
{{- /* The ServiceMonitor names the scrape job after the chart, or after nameOverride. */}}
{{- $job := printf "job=%q" (include "grapevine.name" .) }}
{{- /* The jobs of a pool that scales from zero are meant to wait without a worker. */}}
{{- $types := list }}
{{- range include "grapevine.pools" . | fromYamlArray }}
{{- if and .autoscaling.enabled (eq (int .autoscaling.minReplicas) 0) }}{{ $types = concat $types (default (list ".+") .workTypes) }}{{ end }}
{{- end }}
{{- $exempt := printf "type!~%q" (join "|" $types) }}
{{- $file := .Files.Get "monitoring/alerts.yaml" | replace "job=\"grapevine\"" $job | replace "type!~\"\"" $exempt | fromYaml }}
{{- range $group := $file.groups }}
{{- $kept := list }}
{{- range $group.rules }}
{{- if not (has .alert $.Values.prometheusRule.disabledAlerts) }}{{ $kept = append $kept . }}{{ end }}
{{- end }}
{{- $_ := set $group "rules" $kept }}
{{- end }}
spec:
  {{- toYaml $file | nindent 2 }}
{{- end }}
