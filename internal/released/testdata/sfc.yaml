sfc: v1
outside:
  example.com/samples/orders/bank: {}
