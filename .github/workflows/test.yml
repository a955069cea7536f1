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
          - { name: ubuntu, command: scripts/cluster --demo && scripts/test, minutes: 45, system: noble }
          - { name: arm64, command: scripts/cluster --demo && scripts/test, minutes: 45, runner: ubuntu-24.04-arm }
          - { name: ci, command: .ci/run, minutes: 60 }
          - { name: extended, command: scripts/test --extended, minutes: 120 }
    uses: ./.github/workflows/run.yml
    with:
      name: ${{ matrix.name }}
      command: ${{ matrix.command }}
      system: ${{ matrix.system || 'bookworm' }}
      runner: ${{ matrix.runner || 'ubuntu-24.04' }}
      minutes: ${{ matrix.minutes }}
