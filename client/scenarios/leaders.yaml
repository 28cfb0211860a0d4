- name: appends go to the leader that a follower names
  steps:
    - { leader: b }
    - { call: append, data: [one], expect: [appended 1] }
    - { received: { a: 0, b: 1 } }

- name: appends go through a follower if the leader is out of reach
  steps:
    - { leader: b }
    - { node: a, reaches: b }
    - { kill: b }
    - { call: append, data: [one], expect: [appended 1] }

- name: appends go on with the next leader when one dies
  steps:
    - { members: [a, b, c], version: 1 }
    - { call: append, data: [one], expect: [appended 1] }
    - { kill: a }
    - { leader: c }
    - { call: append, data: [two, three], expect: [appended 2, appended 3] }

- name: appends leave a node that no longer leads
  steps:
    - { call: append, data: [one], expect: [appended 1] }
    - { leader: b }
    - { call: head, expect: [1] }
    - { appendUntil: b }

- name: an append that a deposed leader holds in silence is asked of the next one
  steps:
    - { members: [a, b, c], version: 1 }
    - { call: append, data: [one], expect: [appended 1] }
    - { node: a, appends: [APPLY_AND_STALL] }
    - { node: b, leader: b }
    - { node: c, leader: b }
    - { call: append, data: [two], expect: [replayed 2] }
    - { log: [one, two] }

- name: an append waits for a majority
  steps:
    - { node: a, appends: [UNAVAILABLE, UNAVAILABLE] }
    - { call: append, data: [one], expect: [appended 1] }

- name: an append that reaches no node has certainly not landed
  steps:
    - { node: a, refuse: UNAVAILABLE }
    - { call: append, data: [one], timeoutMs: 500, expect: [UNAVAILABLE] }
    - { received: { a: 0 } }
