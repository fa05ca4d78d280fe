sfc: v1
limits: {steps: 2000000}
topics:
  example.com/streams:
    events: {function: OnEvent}
    raw: {function: OnRaw, start: latest}
    jobs: {function: OnJob}
    chores: {function: OnChore}
