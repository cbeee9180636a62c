name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write
  packages: write

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # to find the commit that set the version
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false
      - name: Check that the tag is the version in cmd/jeton/VERSION
        run: test "$GITHUB_REF_NAME" = "v$(sh packaging/scripts/version.sh)"
      - name: Check that this commit also has the Go client's tag, client/vVERSION
        run: git tag --points-at HEAD | grep -xF "client/$GITHUB_REF_NAME"
      - name: Save the signing key
        env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
        run: umask 077 && printenv RELEASE_KEY >"$RUNNER_TEMP/key"
      - run: make release KEY="$RUNNER_TEMP/key" REPOSITORY="ghcr.io/${GITHUB_REPOSITORY,,}"
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          printenv GH_TOKEN | docker login --username "$GITHUB_ACTOR" --password-stdin ghcr.io
          make publish
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md." bin/release/*
