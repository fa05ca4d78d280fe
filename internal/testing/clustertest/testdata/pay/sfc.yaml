sfc: v1
outside:
  example.com/pay/bank:
    timeout: 3s
    functions:
      Try: {attempts: 3, backoff: 10ms}
      Crash: {attempts: 2, backoff: 1ms}
