apiVersion: v1
kind: Secret
metadata:
    name: bank
stringData:
    pin: ENC[AES256_GCM,data:2+S4C5mnxKlMIz03QMsJgw==,iv:yM5qbzsUquGTOVmCra69Dj88+GJNEtnNT3BrCYaf06E=,tag:MdQMB6ngzmKuBbYmDumOGA==,type:str]
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBZRVpwYWNZUjZ0Rmh1bHB2
            MG1SVVdrUlFFZmRsVEdKT2dwcHViSkxwMW40ClNnZDdGSGV0T0VTNlFhREdPeS93
            bjJJb2d2M3NWZzFWeWk5YXN1Z2RtUWsKLS0tIHpaMVNsMFM4Q2lPRDZKbjJPejdG
            c0dLK2JHVDBsZXp3eXNtdVJHTFpvc3MKCCGytJ6siJC8HZFEFv6ZUiODEGINJWev
            hgYrC37N8Kca+J4WSveqkGKqB2zJL0aB+egXD/+MyKgk9fcJDfQHZg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1l784ffy7w0q08d4qz0x5xq5m47w8d0zd86nqel08hv5a8tpr2gwqlr7r04
    encrypted_regex: ^(data|stringData)$
    lastmodified: "2026-12-25T08:47:23Z"
    mac: ENC[AES256_GCM,data:iu3IUOkDpMVTLPOWMNlAxoqQBb2wgS/wXQbi1pA1xzZIesrnuleAqET+lFTkbiRKc1SJw8RSGtqp6JTbGfCp7hJoSczi+QwY3yQYA1XDL2gjrE/cWt7HzN8vP3jLZVbivhMgAnNOcpGjwzk2HxX8MRsLt4k6etKty7unPrDtkE0=,iv:j1BmVNUee7AWcC0r9NRY8JcRvuAx5GD2RkafTH6pTSw=,tag:zIMSDObykNqO52NVHRR4cQ==,type:str]
    version: 3.13.1
