sfc: v1
pure: [github.com/robfig/cron/v3]
public:
  example.com/oms: [example.com/oms/billing, example.com/oms/customers, example.com/oms/inventory, example.com/oms/orders, example.com/oms/returns]
outside:
  github.com/stripe/stripe-go/v87: {timeout: 30s, parallel: 16}
  github.com/jackc/pgx/v5/pgxpool: {timeout: 10s, parallel: 8, attempts: 5}
  example.com/oms/internal/carrier: {timeout: 20s, parallel: 16}
  example.com/oms/internal/mailer: {timeout: 10s, parallel: 16, attempts: 2}
