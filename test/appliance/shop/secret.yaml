apiVersion: v1
kind: Secret
metadata:
    name: till
stringData:
    file: ENC[AES256_GCM,data:FzDhmiwu+lG6F8Ym1ir3A8mYQaUbHNUbB08eVygG,iv:4DuMaGL75TcjFQcqfP4F2CZu27eS+ZSLF0IXhx+Jp60=,tag:y6fD7rs5ZBcBFW4X3wrWfw==,type:str]
    variable: ENC[AES256_GCM,data:3l+sHVcANFbALPSQ+D4t/2qBBS+JXTWZvMHT00KA,iv:n9PxZFkWD+nErKMQvepSIOYBCk9oX1qSIuR0XjIavII=,tag:eAhJVIKdLBJo0/S0BJdcCg==,type:str]
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBuMkV5RnY5SUFNU09VdFU1
            eEsvVmZKK3N0bWdxd1JHZ0taVDRYN2tTWkU0CjRsWXNadTArMjR6UEJYQ3JkdEVi
            d2VQcFhwY1lvQVJaZnhSWUc3REgydWcKLS0tIC9oOFJuVENlRkM4d28xTVRYUlZo
            OEt0aWNNTS81U1RvVlJrYlVzZkp3VFUKtiZD8JjgcZVJbmPWAsybAJUluxrAKFJu
            eC5ZO8sesz+fr2/kS/1b/WQFZu99ncQo5sIOURne7jMt9CmyRYgjKg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1xwlnr4p528ftyqeacng9gm4nhgcyerxqgq8un5cv6r6fjpvrw46qac0vmt
    encrypted_regex: ^stringData$
    lastmodified: "2027-01-02T17:26:02Z"
    mac: ENC[AES256_GCM,data:jSRbEC49WKYvhVt/B3pI1ytJ/7OwKzHTqqnSvVkJZbcXpim4SPVt63rGQfZlDH35MyK8UNfTsi37Wd6OxU7S0o9n+I3fmbQWGUY9SKRYEQ5D//g0/Of4Ch7D8my6DqlDwzzb44TDnN8SQIdlKBdr23j5GvRbld5KHdkP+Avgm6M=,iv:dcc+w8WaMiLOHtZvs2P9OauWSgu3q1c/w7rL2MQROs0=,tag:LfBQYZMtt0he6ZQ+MPoHDw==,type:str]
    version: 3.13.1
