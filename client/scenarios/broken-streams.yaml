- name: a read goes on behind each cut
  steps:
    - { fill: 7 }
    - { node: a, cutAfter: 1 }
    - { call: read, expect: [1, 2, 3, 4, 5, 6, 7] }

- name: a read that is cut keeps its direction and its limit
  steps:
    - { fill: 9 }
    - { node: a, cutAfter: 1 }
    - { call: read, backward: true, limit: 5, expect: [9, 8, 7, 6, 5] }
    - { call: read, limit: 3, expect: [1, 2, 3] }

- name: a read of a source or a filter goes on behind each cut
  steps:
    - { fill: 2, source: other }
    - { fill: 7 }
    - { node: a, cutAfter: 1 }
    - { call: read, source: s, expect: [3, 4, 5, 6, 7, 8, 9] }
    - { call: read, source: s, backward: true, expect: [9, 8, 7, 6, 5, 4, 3] }
    - { call: read, type: T0, expect: [1, 3, 6, 9] }

- name: a read ends at its first head, though the next node has more
  steps:
    - { fill: 9 }
    - { members: [a, b], version: 1 }
    - { node: a, cutAfter: 1, applied: 5 }
    - { call: read, expect: [1, 2, 3, 4, 5] }

- name: a read that is refused for good says why
  steps:
    - { node: a, refuse: PERMISSION_DENIED }
    - { call: read, expect: [PERMISSION_DENIED] }

- name: a subscription goes on behind each cut
  steps:
    - { fill: 5 }
    - { node: a, cutAfter: 1 }
    - { call: subscribe }
    - { call: take, count: 5, expect: [1, 2, 3, 4, 5] }
    - { fill: 3 }
    - { call: take, count: 3, expect: [6, 7, 8] }

- name: a subscription of a filter goes on with another node
  steps:
    - { fill: 6 }
    - { members: [a, b], version: 1 }
    - { call: subscribe, type: T0 }
    - { call: take, count: 2, expect: [1, 4] }
    - { kill: a }
    - { fill: 4 }
    - { call: take, count: 2, expect: [7, 10] }

- name: a subscription of a source goes on with another node
  steps:
    - { fill: 2, source: other }
    - { fill: 2 }
    - { members: [a, b], version: 1 }
    - { call: subscribe, source: s }
    - { call: take, count: 2, expect: [3, 4] }
    - { kill: a }
    - { fill: 1 }
    - { call: take, count: 1, expect: [5] }

- name: a subscription passes over a node that is behind
  steps:
    - { fill: 4 }
    - { members: [a, b, c], version: 1 }
    - { node: b, applied: 1 }
    - { call: subscribe }
    - { call: take, count: 4, expect: [1, 2, 3, 4] }
    - { kill: a }
    - { fill: 1 }
    - { call: take, count: 1, expect: [5] }

- name: a subscription leaves a node that is cut off from the others
  steps:
    - { fill: 2 }
    - { members: [a, b], version: 1 }
    - { call: subscribe }
    - { call: take, count: 2, expect: [1, 2] }
    - { node: a, applied: 2, refuse: UNAVAILABLE }
    - { fill: 1 }
    - { call: take, count: 1, expect: [3] }
