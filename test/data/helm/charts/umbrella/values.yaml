global: {zone: north, deep: {a: top}}
front: {size: 2, global: {zone: overruled, own: 1}}
taken: {ports: {http: 8080}}
