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
    password: ENC[AES256_GCM,data:hMVQz55mirI=,iv:m4vaPMa8ZUknJ5Q/0CxMu+hbX0/FktOBt/ngd/K70q8=,tag:ViwerFehztNbzdbtR0nOdQ==,type:str]
    empty: ""
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBweWdWRm1HWWxJcEhtcnZ2
            Q2tzNS9rcFpkcHRGQyt0anQ3YU5kRUNKZEhvCkZlQ1pKVlVlQ2ZDbENIV1dyUU0r
            VUdlOGFzQ0tFOXFybVdBTHRSdnNXQncKLS0tIGROQ3dBdkNpaDF4TDNqc0ErVUdC
            dE1pckdKMXJOSW1zcGY0OGZmVHZVRFEKxjcPlZa1r09TEKk7zGhHbhJAia5Ktddo
            Zudn/KEBlTVo8DwYH0HxbWqmcQ+yqzM/LNqVnOxAQZ9cq6lJL2nnIQ==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1vlwc5slzk9lcg6lfjf0kwjk70xfkd6srx5cjq4ntwt5e77sfe5ystldmyn
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSAvcDdicGozODE5dGV5dnh5
            cTJZYUVrbStvVUFab2VRWENYeWI2eEkwT0RjClM2VXVlTklQb1kzL2tWYTMxcER2
            K0wxS3FBZkJob0FlemFLQUsxSDVtcDgKLS0tIEw5ZGhhQ1B0VkNEMnVPUTJjZ2Jm
            QjhDM2I1Vk4xSXVueVhQL0gzUXgyKzAKUF5X4Qt6DBxwx3wamJ4QZe4xLsB4WKgV
            aN9vigsqRtU43p/AZHI+HS4fgYkJfZfXxwsqAA5RLti5m9XF1ZunHg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1xwlnr4p528ftyqeacng9gm4nhgcyerxqgq8un5cv6r6fjpvrw46qac0vmt
    encrypted_regex: ^stringData$
    lastmodified: "2026-12-25T08:51:59Z"
    mac: ENC[AES256_GCM,data:5OJxJmB5wFOyHH2ieFQlEk0j0EQpi6TZxlDrlKWZ+v75Xrk7I71lPD2RAcBux613RBeg6zbjbdfpplMVF+QmHeFbZ6jxXlH+hgkcy6O/5tjDiJLYcCcm8M1PszgizNbGlCA6UJ6rBPSHkmwUHSA9AwmiQxkoKjzHaeKjNAYt6NU=,iv:oDC04xYjzWC4qjXtqmmA8GAIxd6uaj8HUpGTZkktriA=,tag:UWqYaOMksyHwlW9YFgYhFg==,type:str]
    mac_only_encrypted: true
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
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBweWdWRm1HWWxJcEhtcnZ2
            Q2tzNS9rcFpkcHRGQyt0anQ3YU5kRUNKZEhvCkZlQ1pKVlVlQ2ZDbENIV1dyUU0r
            VUdlOGFzQ0tFOXFybVdBTHRSdnNXQncKLS0tIGROQ3dBdkNpaDF4TDNqc0ErVUdC
            dE1pckdKMXJOSW1zcGY0OGZmVHZVRFEKxjcPlZa1r09TEKk7zGhHbhJAia5Ktddo
            Zudn/KEBlTVo8DwYH0HxbWqmcQ+yqzM/LNqVnOxAQZ9cq6lJL2nnIQ==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1vlwc5slzk9lcg6lfjf0kwjk70xfkd6srx5cjq4ntwt5e77sfe5ystldmyn
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSAvcDdicGozODE5dGV5dnh5
            cTJZYUVrbStvVUFab2VRWENYeWI2eEkwT0RjClM2VXVlTklQb1kzL2tWYTMxcER2
            K0wxS3FBZkJob0FlemFLQUsxSDVtcDgKLS0tIEw5ZGhhQ1B0VkNEMnVPUTJjZ2Jm
            QjhDM2I1Vk4xSXVueVhQL0gzUXgyKzAKUF5X4Qt6DBxwx3wamJ4QZe4xLsB4WKgV
            aN9vigsqRtU43p/AZHI+HS4fgYkJfZfXxwsqAA5RLti5m9XF1ZunHg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1xwlnr4p528ftyqeacng9gm4nhgcyerxqgq8un5cv6r6fjpvrw46qac0vmt
    encrypted_regex: ^stringData$
    lastmodified: "2026-12-25T08:51:59Z"
    mac: ENC[AES256_GCM,data:5OJxJmB5wFOyHH2ieFQlEk0j0EQpi6TZxlDrlKWZ+v75Xrk7I71lPD2RAcBux613RBeg6zbjbdfpplMVF+QmHeFbZ6jxXlH+hgkcy6O/5tjDiJLYcCcm8M1PszgizNbGlCA6UJ6rBPSHkmwUHSA9AwmiQxkoKjzHaeKjNAYt6NU=,iv:oDC04xYjzWC4qjXtqmmA8GAIxd6uaj8HUpGTZkktriA=,tag:UWqYaOMksyHwlW9YFgYhFg==,type:str]
    mac_only_encrypted: true
    version: 3.13.1
