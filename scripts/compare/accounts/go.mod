// A module of its own keeps the libraries of the other systems out of the server.
module github.com/stateful-entities/sfc/scripts/compare/accounts

go 1.27.0
