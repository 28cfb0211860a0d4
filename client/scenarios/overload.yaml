- name: an append waits as long as an overloaded node asks
  steps:
    - { node: a, appends: [OVERLOADED], retryAfterMs: 300 }
    - { call: append, data: [one], expect: [appended 1] }
    - { pausedMs: 300 }

- name: an overloaded leader keeps its callers
  steps:
    - { members: [a, b, c], version: 1 }
    - { node: a, appends: [OVERLOADED, OVERLOADED] }
    - { call: append, data: [one], expect: [appended 1] }
    - { received: { a: 3, b: 0, c: 0 } }

- name: full disks are told at once
  steps:
    - { node: a, appends: [STORAGE_FULL] }
    - { call: append, data: [one], expect: [STORAGE_FULL] }
    - { received: { a: 1 } }
    - { call: append, data: [two], expect: [appended 1] }
