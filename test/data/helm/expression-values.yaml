one: 1
big: 10000000
list: [1, b, null]
map: {a: {b: c}}
