# Builds and publishes the release of a tag. The logic is in .ci/release, and docs/develop/releasing.md lists the credentials.
# Actions are pinned by commit, since their owners can move a tag.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  release:
    needs: ci
    runs-on: ubuntu-latest
    timeout-minutes: 90
    permissions:
      contents: write
    env:
      IMAGE: ${{ vars.IMAGE }}
      REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
      SITE_URL: ${{ vars.SITE_URL }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      # Without a cache, which another workflow could have filled.
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 25
      - run: .ci/release "$GITHUB_REF_NAME"
      # Only this step gets the credentials.
      - run: .ci/release "$GITHUB_REF_NAME" publish
        env:
          GH_TOKEN: ${{ github.token }}
          CHARTS: ${{ vars.CHARTS }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_TOKEN: ${{ secrets.REGISTRY_TOKEN }}
          PYPI_TOKEN: ${{ secrets.PYPI_TOKEN }}
