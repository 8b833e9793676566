# For a tag such as v0.5.0 in the repository OWNER/NAME, publishes:
#   the image    ghcr.io/OWNER/NAME:0.5.0
#   the chart    oci://ghcr.io/OWNER/NAME/charts/dedup-ledger
#   the archives of `make dist`, as a GitHub release
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  long:
    uses: ./.github/workflows/long.yml

  publish:
    needs: [ci, long]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: .go-version
      - uses: azure/setup-helm@v4
      - uses: docker/setup-buildx-action@v3

      - name: Name the image and the version
        run: |
          echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}" >> "$GITHUB_ENV"
          echo "VERSION=${GITHUB_REF_NAME#v}" >> "$GITHUB_ENV"

      - name: Build the archives and the chart
        run: |
          deploy/helm/name-image.sh "$IMAGE" "$VERSION"
          make dist VERSION="$VERSION"
          helm package deploy/helm --destination bin/chart

      - name: Log in to the registry
        env:
          TOKEN: ${{ github.token }}
        run: |
          echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          echo "$TOKEN" | helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin

      # Go cross-compiles and the image only copies the program, so nothing is emulated.
      - name: Publish the image
        run: |
          for arch in amd64 arm64; do
            GOARCH=$arch make build TAGS=nodemo VERSION="$VERSION"
            docker buildx build --target binary --platform "linux/$arch" --tag "$IMAGE:$VERSION-$arch" \
              --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" --push .
          done
          docker buildx imagetools create --tag "$IMAGE:$VERSION" "$IMAGE:$VERSION-amd64" "$IMAGE:$VERSION-arm64"

      - name: Publish the chart and the archives
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          helm push "bin/chart/dedup-ledger-$VERSION.tgz" "oci://$IMAGE/charts"
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md." bin/dist/* bin/chart/*
