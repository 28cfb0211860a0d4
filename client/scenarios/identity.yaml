- name: nothing is read from or appended to a log of another identity
  steps:
    - { members: [a, x], version: 1 }
    - { call: head, expect: [0] }
    - { kill: a }
    - { leader: x }
    - { call: head, expect: [LOG_IDENTITY_MISMATCH] }
    - { call: read, expect: [LOG_IDENTITY_MISMATCH] }
    - { call: append, data: [one], expect: [LOG_IDENTITY_MISMATCH] }

- name: a subscription does not go on in a log of another identity
  steps:
    - { fill: 2 }
    - { members: [a, x], version: 1 }
    - { call: subscribe }
    - { call: take, count: 2, expect: [1, 2] }
    - { kill: a }
    - { call: take, count: 1, expect: [LOG_IDENTITY_MISMATCH] }
