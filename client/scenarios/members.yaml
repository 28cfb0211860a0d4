- name: a client goes on when all nodes that it was started with are gone
  steps:
    - { members: [a, b], version: 1 }
    - { call: head, expect: [0] }
    - { members: [b, c], version: 2 }
    - { leader: b }
    - { kill: a }
    - { call: head, expect: [0] }
    - { kill: b }
    - { leader: c }
    - { call: append, data: [one], expect: [appended 1] }

- name: an older list of members does not replace a newer one
  steps:
    - { members: [a, c], version: 5 }
    - { call: head, expect: [0] }
    - { members: [a, b], version: 4 }
    - { call: head, expect: [0] }
    - { kill: a }
    - { kill: b }
    - { call: head, expect: [0] }

- name: a call leaves a node that does not answer
  timeoutMs: 12000
  steps:
    - { members: [a, b], version: 1 }
    - { call: head, expect: [0] }
    - { node: a, silent: true }
    - { call: head, expect: [0] }
