{{- $i := .Values.ingress -}}
{{- if $i.enabled -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
{{ include "dedup.metadata" (dict "root" . "annotations" $i.annotations) }}
spec:
  {{- with $i.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $i.tlsSecret }}
  tls:
    - {hosts: [{{ quote $i.host }}], secretName: {{ quote . }}}
  {{- end }}
  rules:
    - host: {{ quote $i.host }}
      http:
        paths:
          - path: {{ quote $i.path }}
            pathType: {{ $i.pathType }}
            backend:
              service: {name: {{ include "dedup.name" . }}-serve, port: {name: http}}
{{- end }}
