sfc: v1
outside:
  example.com/differences/sdk:
    backoff: 10ms
    functions:
      Dial: {attempts: 1}
