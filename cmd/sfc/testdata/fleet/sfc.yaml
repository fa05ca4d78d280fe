sfc: v1
outside:
  example.com/fleet/radio: {backoff: 1h, max-backoff: 1h}
