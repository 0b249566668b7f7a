# Publishes the web UI and the manual as a static site. In the repository's settings,
# first set Pages > Source to "GitHub Actions".
name: Pages

on:
  workflow_run:
    workflows: [Test]
    types: [completed]
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

# Let a deployment finish before the next one starts.
concurrency:
  group: pages
  cancel-in-progress: false

jobs:
  build:
    # A pull request from a fork can also have a branch named main, so require a push.
    if: >-
      github.event_name == 'workflow_dispatch' ||
      (github.event.workflow_run.event == 'push' && github.event.workflow_run.conclusion == 'success')
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          ref: ${{ github.event.workflow_run.head_sha || github.sha }}
      - uses: actions/setup-python@v7
        with:
          python-version: "3.14"
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      # If Pyodide cannot be fetched, `make site` alone would build a site without the sandbox.
      - run: make pyodide site
      - name: Check that the site has the manual and its diagrams
        run: ls site/manual/index.html site/manual/mermaid.js
      - uses: actions/upload-pages-artifact@v5
        with:
          path: site

  deploy:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
