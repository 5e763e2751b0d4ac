# What `make release` builds into dist/. It publishes nothing. All dates are that of the commit, so the same
# commit and the same Go give the same bytes.
version: 2
project_name: bastide

snapshot:
  version_template: "{{ .Env.PACKAGE_VERSION }}"

before:
  hooks:
    - rm -rf bin/manual
    - go run ./tools/release/manual bin/manual {{ .Env.VERSION }}
    - gzip -9 -n -r bin/manual/man1

builds:
  - main: ./cmd/bastide
    targets: [linux_amd64_v1, linux_arm64_v8.0, darwin_amd64_v1, darwin_arm64_v8.0]
    ldflags: ["{{ .Env.LDFLAGS }}"]
    mod_timestamp: "{{ .Env.SOURCE_DATE_EPOCH }}"

archives:
  - id: binaries
    formats: [binary]
    name_template: "bastide_{{ .Os }}_{{ .Arch }}"
  - id: manual
    meta: true
    name_template: bastide_manual
    files:
      - {src: bin/manual/man1/*, dst: man1, info: &plain {owner: root, group: root, mode: 0644, mtime: "{{ .Env.DATE }}"}}
      - {src: bin/manual/completions/*, dst: completions, info: *plain}
      - {src: examples/upkeep/*, dst: upkeep, info: *plain}
      - {src: LICENSE, info: *plain}

nfpms:
  - formats: [deb]
    file_name_template: "bastide_{{ .Os }}_{{ .Arch }}"
    maintainer: The bastide maintainers
    homepage: "{{ .Env.ADDRESS }}"
    description: |-
      Kubernetes clusters on Talos Linux at Scaleway, from one file
      bastide creates, runs and destroys self-hosted Kubernetes clusters.
      You can rehearse all of it offline, in a simulated region.
    license: Apache-2.0
    section: admin
    mtime: "{{ .Env.DATE }}"
    recommends: [bash-completion, ca-certificates, curl, zstd]
    suggests: [postgresql]
    contents:
      - {src: bin/manual/man1/*, dst: /usr/share/man/man1}
      - {src: bin/manual/completions/bastide, dst: /usr/share/bash-completion/completions/bastide}
      - {src: bin/manual/completions/_bastide, dst: /usr/share/zsh/vendor-completions/_bastide}
      - {src: bin/manual/completions/bastide.fish, dst: /usr/share/fish/vendor_completions.d/bastide.fish}
      - {src: examples/upkeep/bastide-maintain@.service, dst: /usr/lib/systemd/system/bastide-maintain@.service, file_info: {mode: 0644}}
      - {src: examples/upkeep/rules.yml, dst: /usr/share/bastide/rules.yml, file_info: {mode: 0644}}
      - {src: LICENSE, dst: /usr/share/doc/bastide/copyright, file_info: {mode: 0644}}

sboms:
  - artifacts: binary
    documents: ["bastide_{{ .Os }}_{{ .Arch }}.cdx.json"]
    cmd: cyclonedx-gomod
    env: ["GOOS={{ .Os }}", "GOARCH={{ .Arch }}"]
    args: [bin, -json, -std, -noserial, -notimestamp, -version, "{{ .Env.VERSION }}", -output, $document, $artifact]

checksum:
  name_template: checksums.txt
  extra_files: [{glob: tools/release/Containerfile}]

changelog:
  disable: true
