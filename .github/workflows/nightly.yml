name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          list=$(scripts/test --nightly --list)
          names=$(jq --raw-input --null-input --compact-output '[inputs]' <<<"$list")
          echo "jobs=$names" >>"$GITHUB_OUTPUT"

  nightly:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.list.outputs.jobs) }}
    uses: ./.github/workflows/run.yml
    with:
      name: ${{ matrix.job }}
      command: scripts/test --nightly ${{ matrix.job }}
      # Hosted runners allow at most 360.
      minutes: 355
