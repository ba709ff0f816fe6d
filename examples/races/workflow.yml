# A GitHub workflow that fails a pull request if it makes `entry.py` worse. URL is the address of this repository.
name: Optimiser
on: pull_request
jobs:
  regression:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
        with: { path: before, ref: "${{ github.base_ref }}" }
      - uses: actions/checkout@v6
        with: { path: after }
      - uses: actions/setup-python@v6
        with: { python-version: "3.12" }
      - run: pip install git+URL
      - run: reproduce race networks before/entry.py --out results/before
      - run: reproduce race networks after/entry.py --out results/after
      - run: reproduce compare results/before results/after --fail-on-regression
