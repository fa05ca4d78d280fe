# The sfc.yaml of the programs called, crowd and signals; see sampled_test.go.
sfc: v1
outside:
  github.com/stateful-entities/sfc/examples/rollout/device: {backoff: 1h, max-backoff: 2h}
webhooks:
  github.com/stateful-entities/sfc/internal/clustertest/testdata/called:
    /webhooks/now: {function: Receive, scheme: stripe}
    /webhooks/later: {function: ReceiveLater, scheme: stripe}
