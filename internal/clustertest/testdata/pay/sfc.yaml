sfc: v1
outside:
  example.com/pay/bank: {timeout: 3s}
