name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  test:
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    uses: ./.github/workflows/run.yml
    with:
      name: quick-${{ matrix.architecture }}
      command: scripts/test
      runner: ${{ matrix.runner }}
      minutes: 30

  package:
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04, image: image }
          - { architecture: arm64, runner: ubuntu-24.04-arm, image: image-arm64 }
    runs-on: ${{ matrix.runner }}
    container:
      image: swift:6.3.1-bookworm
      options: --privileged --init # buildah mounts the image's layers.
    timeout-minutes: 90
    env:
      STORAGE_DRIVER: vfs # The overlay driver does not work on a container's own overlay file system.
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      # The checkout belongs to the runner's user.
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Check that the tag is the version
        run: |
          version=$(sed -n 's/.*current = "\(.*\)"/\1/p' Sources/Core/StateMachine/Members/Version.swift)
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "::error::the tag must be v$version" && exit 1; }
      - run: scripts/package --image --output dist
      - run: scripts/prove packages dist
      - name: Keep only one copy of the Python client's wheel
        if: matrix.architecture != 'amd64'
        run: rm dist/raftd-*-py3-none-any.whl
      - name: Save the image and the checksums
        working-directory: dist
        run: |
          version=${GITHUB_REF_NAME#v}
          buildah push "localhost/raftd:$version" "docker-archive:raftd-$version-${{ matrix.image }}.tar:localhost/raftd:$version"
          gzip --no-name "raftd-$version-${{ matrix.image }}.tar"
          sha256sum raft* >SHA256SUMS-${{ matrix.architecture }}
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ matrix.architecture }}
          path: dist
          if-no-files-found: error
          overwrite: true

  # The only job that may write, and it runs no code of the repository.
  publish:
    needs: [test, package]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: packages-*
          merge-multiple: true
      - run: |
          cat SHA256SUMS-* >SHA256SUMS
          rm SHA256SUMS-*
          sha256sum --check SHA256SUMS
      # The release exists already if the tag was created with it.
      - run: |
          if gh release view "$GITHUB_REF_NAME"; then
            gh release upload "$GITHUB_REF_NAME" --clobber ./*
          else
            gh release create "$GITHUB_REF_NAME" --verify-tag \
              --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)." ./*
          fi
