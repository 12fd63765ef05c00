---
# Runs the release set of the fault campaigns, split across four machines. This workflow has not run yet.
# It is skipped unless the variable CAMPAIGN_RUNNER has the label of self-hosted runners: see tests/faults/README.md.
name: Campaigns

"on":
  schedule:
    - cron: "41 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}

jobs:
  release-set:
    name: Shard ${{ matrix.shard }}
    if: vars.CAMPAIGN_RUNNER != ''
    runs-on: ${{ vars.CAMPAIGN_RUNNER }}
    timeout-minutes: 1380
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # Earlier commits decide which jobs are due, and one campaign installs an earlier release.
          fetch-depth: 0
      - name: Install the tools
        run: |
          make venv
          echo "$PWD/.venv/bin" >>"$GITHUB_PATH"
      - run: python3 -m lab deps
      # The limit leaves time to upload the results.
      - run: python3 -m tests.faults.release --shard ${{ matrix.shard }}/${{ strategy.job-total }} --minutes 1200
        env:
          ADDON_FILES: ${{ vars.ADDON_FILES }}
      - name: Collect the results of this shard
        if: always()
        run: |
          mkdir -p .build/release
          git add 'tests/faults/results/*.json' ':!tests/faults/results/history.json'
          git diff --cached >.build/release/results.patch
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: campaigns-${{ matrix.shard }}
          path: |
            .build/release/results.patch
            .build/release/*.log
          include-hidden-files: true
