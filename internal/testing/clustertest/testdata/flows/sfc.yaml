sfc: v1
outside:
  example.com/flows/courier: {timeout: 10s, parallel: 64}
