# Builds, signs and publishes the release of a version tag. docs/dev/releasing.md describes the variables and secrets.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions: {}

jobs:
  # This job runs the compilers and third-party build scripts, so it has no secrets and cannot write to the repository.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    permissions:
      contents: read
    container:
      image: gcc:16 # Debian with GCC 16
      options: --privileged # The test starts each executable in a network namespace.
    env:
      RELEASE_URL: ${{ github.server_url }}/${{ github.repository }}/releases/download
      RELEASE_PUBLIC_KEY: ${{ vars.RELEASE_PUBLIC_KEY }}
    steps:
      - name: Install Git and make
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git make openssh-client
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Check the tag
        run: test/dist/check_tag.sh "$GITHUB_REF_NAME"
      - name: Build
        run: make dist
      - name: Test
        run: make test-dist DIST_TESTS=test/dist/dist_test.sh
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    concurrency: channels
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - name: Sign
        run: test/dist/sign_release.sh dist
        env:
          RELEASE_SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
      - name: Publish
        run: test/dist/publish_release.sh dist
        env:
          GITHUB_TOKEN: ${{ github.token }}

  image:
    needs: publish
    if: vars.IMAGE_REPOSITORY != ''
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - name: Push the image
        run: test/dist/push_image.sh dist "$IMAGE_REPOSITORY"
        env:
          IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
          # The job's token goes only to a registry for which no user is named.
          REGISTRY_PASSWORD: ${{ vars.REGISTRY_USER == '' && github.token || secrets.REGISTRY_PASSWORD }}
