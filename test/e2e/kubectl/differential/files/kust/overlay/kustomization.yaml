resources: [../base]
namePrefix: o-
labels:
- pairs: {over: lay}
images:
- {name: example/app, newTag: "9"}
replicas:
- {name: kapp, count: 3}
