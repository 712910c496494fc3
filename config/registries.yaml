# Annotated example of /etc/skerry/registries.yaml, in the format of k3s's file of that name. It is read again when it
# changes; an unknown key or a wrong value is ignored with a warning that names the line. See docs/workloads/images.md.

mirrors:
  # Images of docker.io come from here; if no endpoint has them, from docker.io itself.
  docker.io:
    endpoint:
    # Tried in this order. Without a path, the registry's API is at /v2.
    - https://mirror.harbour.example:5000
    # Any other path is used as given, for example a Harbor project.
    - https://harbor.example/v2/hub
    # Renames repositories for these mirrors. The first matching pattern applies. $1 is what the first group matched.
    rewrite:
      "^library/(.*)": "mirrored/library/$1"

  # A registry with a port.
  registry.example:5000:
    endpoint:
    - http://10.0.0.5:5000

  # All registries that are not named.
  "*":
    endpoint:
    - https://cache.harbour.example

configs:
  # By the host that is contacted: a mirror, or a registry itself.
  mirror.harbour.example:5000:
    auth:
      username: puller
      password: secret
    tls:
      # A CA to trust in addition to the host's CAs.
      ca_file: /etc/skerry/mirror-ca.pem
      # The client certificate and its key, for mutual TLS.
      cert_file: /etc/skerry/client.pem
      key_file: /etc/skerry/client.key

  harbor.example:
    auth:
      # base64 of username:password, as in Docker's config.json. (Or identity_token: ...)
      auth: cHVsbGVyOnNlY3JldA==

  # All hosts that are not named.
  "*":
    tls:
      insecure_skip_verify: false
