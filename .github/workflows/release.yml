name: release
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/checks.yml

  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-24.04, archive: reproduce-x86_64-linux }
          - { runner: ubuntu-24.04-arm, archive: reproduce-aarch64-linux }
          - { runner: macos-15, archive: reproduce-aarch64-macos }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install
      - run: bash .ci/platform packages
      - name: the same program without Python
        run: |
          cd packages
          mkdir "$ARCHIVE"
          unzip -pq reproduce-*.whl 'reproduce-*.data/scripts/reproduce' >"$ARCHIVE/reproduce"
          chmod +x "$ARCHIVE/reproduce"
          cp ../README.md ../LICENSE-MIT ../LICENSE-APACHE "$ARCHIVE"
          tar czf "$ARCHIVE.tar.gz" "$ARCHIVE"
          rm -r "$ARCHIVE"
        env:
          ARCHIVE: ${{ matrix.archive }}
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.archive }}
          path: packages
          if-no-files-found: error

  publish:
    needs: [checks, build]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          merge-multiple: true
      - run: |
          sha256sum reproduce-* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --generate-notes --verify-tag reproduce-* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
