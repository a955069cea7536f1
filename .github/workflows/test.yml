name: Test

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: test-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: quick, command: scripts/test, minutes: 30 }
          - { name: ci, command: .ci/run, minutes: 60 }
          - { name: extended, command: scripts/test --extended, minutes: 120 }
    uses: ./.github/workflows/run.yml
    with:
      name: ${{ matrix.name }}
      command: ${{ matrix.command }}
      minutes: ${{ matrix.minutes }}
