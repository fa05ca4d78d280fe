# scripts/lint runs golangci-lint with this configuration.
version: "2"
run:
  relative-path-mode: cfg
  allow-parallel-runners: true
linters:
  default: standard
  settings:
    errcheck:
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln, (*github.com/stateful-entities/sfc/internal/compile/diag.Diagnostic).WithHelp]
  exclusions:
    paths:
      - ^examples/pipeline/walletsbeam/ # generated; its line directives keep the linter from seeing that
    rules:
      - path: ^internal/testing/released/api_test\.go$ # the deprecated names are what it tests
        linters: [staticcheck]
        text: ^SA1019
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
  uniq-by-line: false
