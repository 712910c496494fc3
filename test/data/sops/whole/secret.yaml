#ENC[AES256_GCM,data:quAynGSBpZ9lOKk=,iv:QJvx/2vdoW0bfboW6QOtVY1lsfkRyLYIaEab2LCPWQY=,tag:5fPPm6kwouBaVNR2XNBTew==,type:comment]
kind: ENC[AES256_GCM,data:cegoIMBl,iv:IfkMiE8REZ2Dj1ROoVr7bxvHGwNcuBkBNViPzkwcFbk=,tag:/BNNeEk8xAL/U5wBIJT+6Q==,type:str]
apiVersion: ENC[AES256_GCM,data:wnk=,iv:IFvWT8HaA4WOcGCcjOI5s9oOK4bmYfkeKw8dxnoY5lQ=,tag:6gw0RKDqf3yPE0pj9og7tw==,type:str]
metadata:
    name: ENC[AES256_GCM,data:JRk=,iv:+QuOeWxKt/eH8Dsg20WXVAahS7nObXc1bowfpcSpKkE=,tag:15z9OV44563rE2tHEvrczQ==,type:str]
    labels:
        word: ENC[AES256_GCM,data:CzdO,iv:eqj+8DPlA/mY8lrpIXwUwPmXGvVQBvXgkVgIe8aIBlc=,tag:ndILyj0HHPXVMW50K38ocQ==,type:str]
        number: ENC[AES256_GCM,data:ow==,iv:5KLI/3hFp27TdiAqjBH60EwTuu7vvmeF/WYYSZ7s3hY=,tag:saECjZezX209E3c/n+wxxw==,type:str]
        z: ENC[AES256_GCM,data:qRyPeA==,iv:iytkL1gv04ziPmFBel+ffzV0qlmR8owzMWJTbiW7yxk=,tag:9a/T+wdzLK/6MaF21NNfbg==,type:str]
        a: ENC[AES256_GCM,data:14AkH/0=,iv:rDJ0n7tL3/iVhef5VJHzicC05U7ZCT6CqLEjcR+eIGs=,tag:eFKJ+NUTPT1dkZuJRrii0Q==,type:str]
stringData:
    password: ENC[AES256_GCM,data:NEclzNr9h0Q=,iv:42WhGzHMd2ej3m/387RlRsM6WLOGRYsMLtHyHtIKC4E=,tag:8oxtYcTFOt+O00172LuA5Q==,type:str]
    empty: ""
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSB3OWd1cS90RCtuaTF4MUd0
            dElSZTNPWTF5M0hoT2VxQnZnWjcxZmtwK0ZZCm9OcWFMV2ZYUG40ZG90Wmhkbkhr
            ZHNnMXJObkRldi90WDVhR2lPeGdxZmsKLS0tIFJGdGdkMENaNEVkTW4rTHJKbkdj
            TW9SMGhRbjcrQ29oQlRYd29WeHl4d0UKB5VLYeBIjuCWeDYSqqUm2cepoD5BZ5wB
            oBiDaBLAiUA0cVgAloGbLKMzIIZAihSNPeesyiBnpXsRbzYUTofJLg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1vlwc5slzk9lcg6lfjf0kwjk70xfkd6srx5cjq4ntwt5e77sfe5ystldmyn
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBrTXpRWkxRQS9CdDVta1Mz
            cXZhQmQvQmZjc1UzSVlzOHhtemZPNjdoMlZJCkhpTG9vTFB6eTFTMFY0YkhvOUhX
            VWVTVlEvNU01ZFQ4QndMMHZ3dzd2NmcKLS0tIHpXQngyalVLcVFHN2ltY080TkU4
            WG43V3dreGkwS1FJT1pnU3VrSzR6bm8KXkdBPe9wS37UEe9jeepRL5MFisbSJZq3
            chOqg2bSCqmVdFpaz9fiAMf+p/8vgMTxKEEJOFdOctu2y7u4s50CEg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1xwlnr4p528ftyqeacng9gm4nhgcyerxqgq8un5cv6r6fjpvrw46qac0vmt
    lastmodified: "2026-12-25T08:51:58Z"
    mac: ENC[AES256_GCM,data:6EOn+ewWJDAQGUSTvMvlPlfH9OFdaGCfK8z87u/FQZn6g9fir2ZrYHrb4AYkXzUmcaLOau0PECDbS6wcWYf/Q4JvB4LkeZNbQnpbxieZDM5awno4FADCPtyEvSLBSFRahzRxAspsEQ/PS3P+lmRXW/2BNwJvg238xtgZyI6BIQU=,iv:+YcroInNLo8WosS9hHoBTNC0wNpSSOBJedKGAlv0S/A=,tag:RO+bZttJxr8gBeshWmfEYA==,type:str]
    unencrypted_suffix: _unencrypted
    version: 3.13.1
---
kinds:
    - ENC[AES256_GCM,data:vw==,iv:n7WCHkkPRqJboHGTxf7whjDERXxT8JiqbIaQcmO8vvo=,tag:YcXNCyDkQkedFbvbLN2qtA==,type:int]
    - ENC[AES256_GCM,data:4N/+yQ==,iv:XVYH5XSUxjIVCxEoS9NezbRfRC7OH/bcFBesa5S5imM=,tag:F8YxxoibAKPiEgX0x0sSCA==,type:float]
    - ENC[AES256_GCM,data:m2/a0a1MeOqhuin6au4RGp1OzcYS1w==,iv:7zT1bexyD24bSQxg8NrwT9V5d6Z2cGiTinov8ydmYw8=,tag:ZL+bxwoW0r0O+mFpRqvPHg==,type:float]
    - ENC[AES256_GCM,data:Aj+S3A==,iv:eWlYmPgwsBnfTO87c8ylPiS+RRJSs8r4xLTW3Dc0Hc0=,tag:Vv/Ia4dGLlqDeISxyMM/Uw==,type:bool]
    - ENC[AES256_GCM,data:LcNk3B8=,iv:NCk7cMdRtn2Hbf9W9w1GBvyITcW/jcRDDbRrxz4GnCo=,tag:Ptx3rot17iWrNXVCWhDO8g==,type:bool]
    - null
    - {}
    - []
when: ENC[AES256_GCM,data:gqqmRmd0f7X+LxIVy4cY+IQhU0o=,iv:3Q3VXdAHcI7Ftjx6dGZzC4Y9GG++uuhUGOztrgmesrQ=,tag:afTsaKyh9jWATXbwTFrtoQ==,type:time]
list:
    - ENC[AES256_GCM,data:7MRd0qC+g+zNo7QJTWXJHzlN5XX+,iv:GW1fXl0y2zBVkANPsP3ASQM/DOwb4OyAbtdtuVsLJKs=,tag:rY8d/fNdLShYfBHP/ZbVAg==,type:comment]
    - b:
        - ENC[AES256_GCM,data:69QO,iv:WRtqj4/pKyLBi8KUe4sWPLFgtblc33mYWuanjs2fYEc=,tag:GdqHKmCjbpvyL/u19KI4AQ==,type:str]
        - ENC[AES256_GCM,data:NxFN,iv:C/5kNV76PfDbrMah2Bs2S0Yf7lpqdO8iK8HFl5PnRyI=,tag:+LepkcKRa/moPzV+RHnZLw==,type:str]
      a_unencrypted: 7
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSB3OWd1cS90RCtuaTF4MUd0
            dElSZTNPWTF5M0hoT2VxQnZnWjcxZmtwK0ZZCm9OcWFMV2ZYUG40ZG90Wmhkbkhr
            ZHNnMXJObkRldi90WDVhR2lPeGdxZmsKLS0tIFJGdGdkMENaNEVkTW4rTHJKbkdj
            TW9SMGhRbjcrQ29oQlRYd29WeHl4d0UKB5VLYeBIjuCWeDYSqqUm2cepoD5BZ5wB
            oBiDaBLAiUA0cVgAloGbLKMzIIZAihSNPeesyiBnpXsRbzYUTofJLg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1vlwc5slzk9lcg6lfjf0kwjk70xfkd6srx5cjq4ntwt5e77sfe5ystldmyn
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBrTXpRWkxRQS9CdDVta1Mz
            cXZhQmQvQmZjc1UzSVlzOHhtemZPNjdoMlZJCkhpTG9vTFB6eTFTMFY0YkhvOUhX
            VWVTVlEvNU01ZFQ4QndMMHZ3dzd2NmcKLS0tIHpXQngyalVLcVFHN2ltY080TkU4
            WG43V3dreGkwS1FJT1pnU3VrSzR6bm8KXkdBPe9wS37UEe9jeepRL5MFisbSJZq3
            chOqg2bSCqmVdFpaz9fiAMf+p/8vgMTxKEEJOFdOctu2y7u4s50CEg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1xwlnr4p528ftyqeacng9gm4nhgcyerxqgq8un5cv6r6fjpvrw46qac0vmt
    lastmodified: "2026-12-25T08:51:58Z"
    mac: ENC[AES256_GCM,data:6EOn+ewWJDAQGUSTvMvlPlfH9OFdaGCfK8z87u/FQZn6g9fir2ZrYHrb4AYkXzUmcaLOau0PECDbS6wcWYf/Q4JvB4LkeZNbQnpbxieZDM5awno4FADCPtyEvSLBSFRahzRxAspsEQ/PS3P+lmRXW/2BNwJvg238xtgZyI6BIQU=,iv:+YcroInNLo8WosS9hHoBTNC0wNpSSOBJedKGAlv0S/A=,tag:RO+bZttJxr8gBeshWmfEYA==,type:str]
    unencrypted_suffix: _unencrypted
    version: 3.13.1
