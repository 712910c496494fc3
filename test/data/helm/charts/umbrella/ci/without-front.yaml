global: {front: false}
back: {ports: {metrics: null}, leaf: {wanted: false}}
