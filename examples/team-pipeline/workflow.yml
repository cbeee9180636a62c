# Save this as .github/workflows/jeton.yml, and the CA certificate as jeton/ca.crt. The runner
# needs the program jeton. The repository has no secret.
name: jeton
on:
  push:
    branches: [main]
concurrency: jeton # an older commit must not be applied after a newer one
permissions:
  contents: read
  id-token: write
env:
  JETON_URL: https://jeton.example:9200
  JETON_CACERT: jeton/ca.crt
jobs:
  apply:
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v6
      - run: |
          token=$(jeton login pipelines/shop)
          JETON_TOKEN=$token jeton apply -f jeton/ --prune --yes
