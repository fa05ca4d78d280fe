// A module of its own keeps the libraries of the other systems out of the server.
module github.com/stateful-entities/sfc/scripts/compare/loans

go 1.27.0

require github.com/shopspring/decimal v1.6.0
