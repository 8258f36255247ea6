name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Run the tests on Debian 12
        run: |
          docker run --rm --privileged --cgroupns host -v "$PWD:/panal" -v /var/tmp:/var/tmp debian:12 \
            sh -c 'apt-get update && apt-get install -y git && cp -r /panal /var/tmp/ && /var/tmp/panal/.ci/run'

  release:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Check that the tag names the version
        run: test "$GITHUB_REF_NAME" = "v$(cat VERSION)"
      - name: Build the archives and packages
        run: |
          docker run --rm -v "$PWD:/panal" -w /panal -e SOURCE_DATE_EPOCH="$(git log -1 --format=%ct)" debian:12 sh -ec '
            scripts/package amd64
            scripts/package arm64
            for archive in build/panal-*.tar.gz; do packaging/sources "$archive" build/debian-sources; done
            tar -cf build/debian-sources.tar -C build debian-sources'
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: >-
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md."
          build/panal-*.tar.gz build/panal-*.sha256 build/panal_*.deb build/debian-sources.tar
