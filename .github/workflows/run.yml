# Runs one of the repository's commands as root in a container. The other workflows call this one.
name: Run

on:
  workflow_call:
    inputs:
      name:
        description: Names the job and its logs.
        type: string
        required: true
      command:
        type: string
        required: true
      system:
        description: The suffix of the Swift image's tag.
        type: string
        default: bookworm
      runner:
        type: string
        default: ubuntu-24.04
      minutes:
        type: number
        required: true

permissions:
  contents: read

jobs:
  run:
    name: ${{ inputs.name }}
    runs-on: ${{ inputs.runner }}
    container:
      image: swift:6.3.1-${{ inputs.system }}
      # Tests mount file systems, create namespaces and orphan processes. Chromium needs shared memory.
      options: --privileged --init --shm-size=2g
    timeout-minutes: ${{ inputs.minutes }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # Some checks use the commits of earlier releases.
          persist-credentials: false
      # The checkout belongs to the runner's user.
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
      - run: ${{ inputs.command }}
      - if: failure() || cancelled() # A timeout cancels the job.
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ inputs.name }}-${{ github.run_attempt }}
          path: .build/test-logs
          include-hidden-files: true
          if-no-files-found: ignore
