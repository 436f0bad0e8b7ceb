{{- define "dunlin.name" -}}
{{- $name := .Values.name | default .Release.Name -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$" $name) -}}
{{- fail (printf "%q cannot name a cluster: set `name` to at most 40 lower-case letters, digits and inner dashes, with a letter first" $name) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{/* Takes the root context and a component. */}}
{{- define "dunlin.selector" -}}
dunlin/cluster: {{ include "dunlin.name" (first .) | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "dunlin.podLabels" -}}
{{ include "dunlin.selector" . }}
app.kubernetes.io/name: dunlin
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
{{- end }}

{{/* Takes the root context, a component and a suffix for the object's name. */}}
{{- define "dunlin.metadata" -}}
{{- $root := first . -}}
name: {{ printf "%s%s" (include "dunlin.name" $root) (last .) | quote }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "dunlin.podLabels" (initial .) | nindent 2 }}
  app.kubernetes.io/managed-by: {{ $root.Release.Service }}
{{- end }}

{{/* Takes the index of a disk. Its node has this control port, and the next two for bulk and admin. */}}
{{- define "dunlin.diskPort" -}}
{{ add 7114 (mul 3 .) }}
{{- end }}

{{- define "dunlin.diskMounts" -}}
{{- range $index, $_ := .Values.disks }}
            - {name: disk{{ add1 $index }}, mountPath: /disks/{{ add1 $index }}}
{{- end }}
{{- end }}

{{- define "dunlin.revision" -}}
{{ list .Values .Chart.Version | toJson | sha256sum | trunc 16 }}
{{- end }}

{{/* What all pods have in common. */}}
{{- define "dunlin.pod" -}}
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* What all containers have in common. */}}
{{- define "dunlin.container" -}}
image: {{ printf "%s:%v" .Values.image.repository .Values.image.tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
env:
  - {name: DUNLIN_CLUSTER, value: /etc/dunlin/topology/cluster.toml}
  - name: POD_NAME
    valueFrom: {fieldRef: {fieldPath: metadata.name}}
{{- end }}
