sfc: v1
outside: # for the examples
  github.com/stateful-entities/sfc/examples/rollout/device: {backoff: 1h, max-backoff: 2h}
  github.com/stateful-entities/sfc/examples/booking/bank: {timeout: 30s, parallel: 16}
  github.com/stateful-entities/sfc/examples/booking/mail: {timeout: 30s}
  github.com/stateful-entities/sfc/examples/delivery/courier: {timeout: 30s, parallel: 64}
webhooks:
  github.com/stateful-entities/sfc/examples/booking:
    /webhooks/payments: {function: Paid, scheme: standard}
topics:
  github.com/stateful-entities/sfc/examples/meters:
    readings: {function: OnReading}
