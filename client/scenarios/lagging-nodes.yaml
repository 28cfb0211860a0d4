- name: local reads leave a lagging node for one that is up to date
  steps:
    - { fill: 3 }
    - { members: [a, b, c], version: 1 }
    - { node: a, applied: 1, lagging: true }
    - { node: b, applied: 2, lagging: true }
    - { call: read, local: true, eventually: true, expect: [1, 2, 3] }
    - { kill: c }
    - { kill: b }
    - { call: read, local: true, expect: [1] }

- name: local reads stay on a lagging node until another says that it is up to date
  steps:
    - { fill: 3 }
    - { members: [a, b, c], version: 1 }
    - { node: a, applied: 1, lagging: true }
    - { node: b, applied: 2, lagging: true }
    - { node: c, lagging: null }
    - { call: read, local: true, expect: [1] }
    - { awaitProbe: b }
    - { awaitProbe: c }
    - { call: read, local: true, expect: [1] }
    - { call: read, local: true, expect: [1] }
    - { node: b, lagging: false }
    - { call: read, local: true, eventually: true, expect: [1, 2] }

- name: a subscription leaves a node that begins to lag
  steps:
    - { fill: 2 }
    - { members: [a, b], version: 1 }
    - { call: subscribe }
    - { call: take, count: 2, expect: [1, 2] }
    - { node: a, applied: 2, lagging: true }
    - { fill: 2 }
    - { call: take, count: 2, expect: [3, 4] }

- name: a very short timeout fails over only if the node is silent
  timeoutMs: 200
  steps:
    - { fill: 2 }
    - { node: a, applied: 1 }
    - { call: head, eventually: true, expect: [1] }
    - { members: [a, b], version: 1 }
    - { call: head, eventually: true, expect: [1] }
    - { node: a, silent: true }
    - { leader: b }
    - { call: read, local: true, eventually: true, expect: [1, 2] }
    - { node: a, silent: false }
    - { node: b, slow: true }
    - { call: head, expect: [UNAVAILABLE] }
    - { call: read, local: true, expect: [UNAVAILABLE] }
    - { call: read, local: true, expect: [UNAVAILABLE] }
