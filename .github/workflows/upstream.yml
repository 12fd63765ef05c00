---
# Checks the collection against the real upstream servers, on real Ubuntu machines.
# This workflow has not run yet.
name: Upstream

"on":
  schedule:
    - cron: "23 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}

jobs:
  pins:
    name: Pins and URLs
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Install the tools
        id: tools
        run: |
          sudo apt-get update && sudo apt-get install --yes skopeo
          make install
          echo "$PWD/.venv/bin" >>"$GITHUB_PATH"
      # Each check runs even if an earlier one has failed.
      - run: python3 -m maintenance.checksums --check
      - run: python3 -m maintenance.image_digests --check
        if: ${{ !cancelled() && steps.tools.outcome == 'success' }}
      - run: python3 -m maintenance.packages
        if: ${{ !cancelled() && steps.tools.outcome == 'success' }}
      - run: python3 -m maintenance.pins
        if: ${{ !cancelled() && steps.tools.outcome == 'success' }}

  quick-start:
    name: Quick start on ${{ matrix.runner }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Prepare the runner
        run: |
          address=$(hostname -I | cut -d ' ' -f 1)
          .github/prepare-runner.sh "$address"
          echo "ADDRESS=$address" >>"$GITHUB_ENV"
      - name: Run the README's commands
        run: python3 -m maintenance.quick_start "$ADDRESS" "$(id -un)"
      - name: Show the node's logs
        if: failure()
        run: sudo journalctl --no-pager --lines 300 --unit kubelet --unit containerd --unit haproxy
