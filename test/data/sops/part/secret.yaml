# A comment.
kind: Secret
apiVersion: v1
metadata:
    name: db
    labels:
        word: "yes"
        number: "1"
        z: last
        a: first
stringData:
    password: ENC[AES256_GCM,data:CAq+xneJKvg=,iv:a2+x7OsdsOsszuhOSYJHZOERcEH38m2uXxGJQH6i/6k=,tag:P13/k1WcKrwX9DNfvcS8sw==,type:str]
    empty: ""
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBpN1haMmdDdzR6WHNoT2p6
            ZzBBS25yUHJxcXN6UTQrdFIrZ3NheG11Y1VRCnJEZysxNFk4cW9iTVoxQkM3M2RZ
            MkJwK2ltWC84cStyVHlMNTNUc0NQeTQKLS0tIHpmQzd4azlVbEhtd1FNRytPUE9Y
            cExPaGcxaVNGL2JqZ0NLeTY4ZjlvRm8Kue2i7FENNVNUJ2lS5ojHfWd/pXXEiLoc
            RA5RFihvwBbvojCtBgrPMca7FmWNIK6RnzKfntCRqx6QYcJJ+tZmYA==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1vlwc5slzk9lcg6lfjf0kwjk70xfkd6srx5cjq4ntwt5e77sfe5ystldmyn
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSA4OERESGdNK3lzK2s4OHlm
            WHhoTlM4dWorOVFIZW5MYmpWdlhkd0ZCM1dFCnRRTnpGUDRtamtxdmY4WWt6VmJu
            Z1dDajgwODl4ZXRJR1pUQzYrUDF0aEEKLS0tIDNOUERtYWJIbE1PaUdjSFZxOGsw
            QS9ZY3NXUEtuRGcvY2ZBQ0xBUVY0SVkK0zchERmGzig0iJvRDWoTndc1lE9O5+l4
            v+83wpYmIqcKtqSWxzH2oxpZ4yGLHGLGQf/4gJbWtKLQ31Gx0dGKhQ==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1xwlnr4p528ftyqeacng9gm4nhgcyerxqgq8un5cv6r6fjpvrw46qac0vmt
    encrypted_regex: ^stringData$
    lastmodified: "2026-12-25T08:51:59Z"
    mac: ENC[AES256_GCM,data:78oZn3xsokzoxG+3EjR/paXFcVExMeE0PDnudqe5YmmjXa7mlGxQhodLy2aUtclYRkSbtBiMaBOJGHVqfc7gNsYZHF4nJYxXiXyMKY7FAnHi4t2VOnBofx/9AiwpTAxDr02OyNDzY/QdXzZOFx0GAGZ4i3Bbj1Nfrr4tBIOth0M=,iv:MOWUaxVzQa6qNO/GRU8IjxwL1GKuZl5fqK1ZUVZFzGg=,tag:y+eVV232klVVjKk9/SpYcg==,type:str]
    version: 3.13.1
---
kinds:
    - 1
    - -2.5
    - 1e+21
    - true
    - false
    - null
    - {}
    - []
when: 2026-01-02T03:04:05Z
list:
    # A comment in a list.
    - b:
        - one
        - two
      a_unencrypted: 7
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBpN1haMmdDdzR6WHNoT2p6
            ZzBBS25yUHJxcXN6UTQrdFIrZ3NheG11Y1VRCnJEZysxNFk4cW9iTVoxQkM3M2RZ
            MkJwK2ltWC84cStyVHlMNTNUc0NQeTQKLS0tIHpmQzd4azlVbEhtd1FNRytPUE9Y
            cExPaGcxaVNGL2JqZ0NLeTY4ZjlvRm8Kue2i7FENNVNUJ2lS5ojHfWd/pXXEiLoc
            RA5RFihvwBbvojCtBgrPMca7FmWNIK6RnzKfntCRqx6QYcJJ+tZmYA==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1vlwc5slzk9lcg6lfjf0kwjk70xfkd6srx5cjq4ntwt5e77sfe5ystldmyn
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSA4OERESGdNK3lzK2s4OHlm
            WHhoTlM4dWorOVFIZW5MYmpWdlhkd0ZCM1dFCnRRTnpGUDRtamtxdmY4WWt6VmJu
            Z1dDajgwODl4ZXRJR1pUQzYrUDF0aEEKLS0tIDNOUERtYWJIbE1PaUdjSFZxOGsw
            QS9ZY3NXUEtuRGcvY2ZBQ0xBUVY0SVkK0zchERmGzig0iJvRDWoTndc1lE9O5+l4
            v+83wpYmIqcKtqSWxzH2oxpZ4yGLHGLGQf/4gJbWtKLQ31Gx0dGKhQ==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1xwlnr4p528ftyqeacng9gm4nhgcyerxqgq8un5cv6r6fjpvrw46qac0vmt
    encrypted_regex: ^stringData$
    lastmodified: "2026-12-25T08:51:59Z"
    mac: ENC[AES256_GCM,data:78oZn3xsokzoxG+3EjR/paXFcVExMeE0PDnudqe5YmmjXa7mlGxQhodLy2aUtclYRkSbtBiMaBOJGHVqfc7gNsYZHF4nJYxXiXyMKY7FAnHi4t2VOnBofx/9AiwpTAxDr02OyNDzY/QdXzZOFx0GAGZ4i3Bbj1Nfrr4tBIOth0M=,iv:MOWUaxVzQa6qNO/GRU8IjxwL1GKuZl5fqK1ZUVZFzGg=,tag:y+eVV232klVVjKk9/SpYcg==,type:str]
    version: 3.13.1
