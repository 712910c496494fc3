{{- $made := genCA "authority" 365 | genSignedCert "hook" nil (list "hook.shop.svc") 365 }}
apiVersion: v1
kind: Secret
metadata: {name: first-lines}
stringData:
  tls.crt: {{ splitList "\n" $made.Cert | first | quote }}
  tls.key: {{ splitList "\n" $made.Key | first | quote }}
