# Save this as .github/workflows/deploy.yml, and access-token.sh and the CA certificate in ci/. Only
# the steps that create and revoke the access token get the secret.
name: deploy
on:
  push:
    branches: [main]
permissions:
  contents: read
env:
  JETON_URL: https://jeton.example:9200
  JETON_CACERT: ci/jeton-ca.crt
  JETON_ACCOUNT: apps/ci
jobs:
  deploy:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      - run: ci/access-token.sh create "$RUNNER_TEMP/jeton" orders
        env:
          JETON_TOKEN: ${{ secrets.JETON_TOKEN }}
      - run: >-
          curl --fail-with-body --silent --show-error --max-time 60
          --header "@$RUNNER_TEMP/jeton" --data "version=$GITHUB_SHA" https://orders.example/deploy
      - run: ci/access-token.sh revoke "$RUNNER_TEMP/jeton"
        if: always()
        env:
          JETON_TOKEN: ${{ secrets.JETON_TOKEN }}
