{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "dunlin.metadata" (list . "node" "") | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "dunlin.selector" (list . "node") | nindent 6 }}
  endpoints:
    - port: admin
      path: /metrics
      interval: {{ quote .Values.serviceMonitor.interval }}
      authorization:
        credentials: {name: {{ include "dunlin.name" . }}-keys, key: reading-token}
      # The alert rules in tools/install select this job.
      relabelings:
        - {action: replace, targetLabel: job, replacement: dunlin}
{{- end }}
