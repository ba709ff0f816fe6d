name: ci
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
      pull-requests: write
    steps:
      - uses: actions/checkout@v6
        with:
          # Verdicts are compared with those of the branch that the change goes to.
          fetch-depth: 0
      - run: rustup toolchain install
      # No test may be skipped, and those of pickled entries need this version.
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - run: bash .ci/run rest
        env:
          CI: "true"
      - name: the site
        if: github.event_name == 'push'
        run: target/release/reproduce site --out "$RUNNER_TEMP/site"
      - uses: actions/upload-pages-artifact@v5
        if: github.event_name == 'push'
        with:
          path: ${{ runner.temp }}/site
          include-hidden-files: true   # pages link to files under .ci
      - name: verdicts that move
        if: github.event_name == 'pull_request' && !cancelled()
        run: |
          # Code 1 says that one moved, which is for the reviewer to judge.
          target/release/reproduce compare "origin/$GITHUB_BASE_REF" HEAD --markdown >verdicts.md || [ $? = 1 ]
          test -s verdicts.md
          cat verdicts.md >>"$GITHUB_STEP_SUMMARY"
          if [ "$FROM" = "$GITHUB_REPOSITORY" ]; then
            gh pr comment "$NUMBER" --edit-last --create-if-none --body-file verdicts.md
          fi
        env:
          GH_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.number }}
          FROM: ${{ github.event.pull_request.head.repo.full_name }}

  platform:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04-arm, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install
      - run: cargo install --locked just
      - name: the README's two commands
        run: |
          just reproduce core
          just test
      - run: bash .ci/platform

  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install
      - run: bash .ci/run lint

  # The repository's settings must name GitHub Actions as the source of its pages.
  site:
    if: github.event_name == 'push'
    needs: [ci, lint]
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.published.outputs.page_url }}
    steps:
      - id: published
        uses: actions/deploy-pages@v5

  deny:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - run: cargo install --locked cargo-deny@0.22.3
      - run: cargo deny check advisories licenses bans sources
