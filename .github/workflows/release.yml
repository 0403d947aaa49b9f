name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  archives:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Check that the tag names this version
        run: test "v$(dotnet msbuild tools/mesh -getProperty:Version)" = "$GITHUB_REF_NAME"
      - run: deploy/archive all
      - name: Tell the installers where the release is
        run: sed -i -E "s|^( *\\\$?release ?= ?)''|\\1'$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME'|" artifacts/archives/install.*
      - uses: actions/upload-artifact@v4
        with:
          name: archives
          path: artifacts/archives
          compression-level: 0

  packages:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      # The Aspire package runs the tool of its own version, so they are released together.
      - run: tests/pack artifacts/packages
        env:
          PackagePlatform: all
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: artifacts/packages/first
          compression-level: 0

  install:
    needs: archives
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, ubuntu-24.04-arm, macos-15-intel, macos-latest, windows-latest, windows-11-arm]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    env:
      # The virtual GPU of a hosted Mac can hang llama.cpp.
      Mesh__Gpu: 'off'
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: archives
      - if: runner.os != 'Windows'
        run: sh install.sh . && ~/.local/bin/mesh doctor
      - if: runner.os == 'Windows'
        shell: powershell
        run: ./install.ps1 .; & "$env:LOCALAPPDATA/Programs/mesh/mesh.exe" doctor

  release:
    needs: [install, packages]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: archives
      - uses: actions/download-artifact@v5
        with:
          name: packages
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes ./*
        env:
          GH_TOKEN: ${{ github.token }}
