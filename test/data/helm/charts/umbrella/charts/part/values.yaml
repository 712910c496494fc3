size: 1
ports: {http: 80, metrics: 9090}
exports: {offer: {offered: true}}
global: {deep: {a: part, b: part}}
