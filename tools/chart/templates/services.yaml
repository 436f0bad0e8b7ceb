apiVersion: v1
kind: Service
metadata:
  {{- include "dunlin.metadata" (list . "clients" "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "dunlin.selector" (list . "node") | nindent 4 }}
  ports:
    - {name: s3, port: 9000, targetPort: s3}
    {{- if .Values.console.enabled }}
    - {name: console, port: 9001, targetPort: console}
    {{- end }}
    {{- if .Values.nfs.enabled }}
    - {name: nfs, port: 2049, targetPort: nfs}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "dunlin.metadata" (list . "node" "-nodes") | nindent 2 }}
spec:
  clusterIP: None
  # A node becomes ready only after it has reached the others.
  publishNotReadyAddresses: true
  selector: {{- include "dunlin.selector" (list . "node") | nindent 4 }}
  ports:
    - {name: admin, port: 7113, targetPort: admin}
    {{- range $index, $_ := .Values.disks }}
    - {name: admin-d{{ add1 $index }}, port: {{ add (include "dunlin.diskPort" $index) 2 }}, targetPort: admin-d{{ add1 $index }}}
    {{- end }}
