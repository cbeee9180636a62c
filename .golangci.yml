# `make lint` applies this to the lines that are new since LINTBASE in the Makefile.
version: "2"

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck, unused
  enable:
    - errorlint
    - exhaustive
    - misspell
  settings:
    exhaustive:
      default-signifies-exhaustive: true
  exclusions:
    presets:
      - std-error-handling # Close, Flush, and printing

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
