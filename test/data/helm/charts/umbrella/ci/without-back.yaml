tags: {inner: false}
front: {enabled: true, size: null}
global: {front: false}
