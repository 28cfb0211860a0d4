- name: an append whose answer is lost lands once
  steps:
    - { node: a, appends: [APPLY_AND_CUT] }
    - { call: append, data: [one], expect: [replayed 1] }
    - { log: [one] }

- name: a conditional append whose answer is lost does not conflict with itself
  steps:
    - { node: a, appends: [APPLY_AND_UNKNOWN] }
    - { call: append, data: [one], expectVersion: 0, expect: [replayed 1] }
    - { call: append, data: [two], expectVersion: 0, expect: [CONFLICT] }
    - { log: [one] }

- name: appends behind a cut keep their order
  steps:
    - { node: a, appends: [ANSWER, CUT, APPLY_AND_CUT] }
    - { call: append, data: [one, two, three, four], expect: [appended 1, replayed 2, appended 3, appended 4] }
    - { log: [one, two, three, four] }

- name: appends behind an unknown outcome keep their order
  steps:
    - { node: a, appends: [UNKNOWN] }
    - { call: append, data: [one, two, three], expect: [appended 1, appended 2, appended 3] }

- name: an append without an answer has an unknown outcome, and its id finds out
  steps:
    - { call: append, data: [one], expect: [appended 1] }
    - { node: a, appends: [APPLY_AND_STALL] }
    - { call: append, data: [two], timeoutMs: 3000, expect: [OUTCOME_UNKNOWN] }
    - { call: append, data: [two], sameId: true, expect: [replayed 2] }
    - { log: [one, two] }

- name: a refusal after a lost answer does not say that nothing was appended
  steps:
    - { node: a, appends: [APPLY_AND_CUT, STORAGE_FULL] }
    - { call: append, data: [one], expect: [OUTCOME_UNKNOWN] }
    - { log: [one] }

- name: a node's own fault leaves the outcome unknown
  steps:
    - { node: a, appends: [INTERNAL] }
    - { call: append, data: [one], expect: [OUTCOME_UNKNOWN] }

- name: an id that the log may have forgotten is not written again
  steps:
    - { node: a, appends: [APPLY_AND_CUT, STORAGE_FULL] }
    - { call: append, data: [one], expect: [OUTCOME_UNKNOWN] }
    - { fill: 2 }
    - { remember: 1 }
    - { call: append, data: [one], sameId: true, expect: [FATE_UNKNOWN] }
    - { log: [one, event 0, event 1] }

- name: a first attempt with a head that is too old gets a newer one
  renames: true
  steps:
    - { call: append, data: [one], expect: [appended 1] }
    - { fill: 3 }
    - { remember: 1 }
    - { call: append, data: [two], expect: [appended 5] }
