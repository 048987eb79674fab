# The .deb and .rpm packages. packaging/dist runs nfpm in a directory that holds the files named by src.
#
# A package must own nothing under /etc or /var, because the package manager deletes what a package owns.
# scripts/postinstall creates the configuration files and the data directory.
name: clusternode
version: ${VERSION}
arch: ${ARCH}
platform: linux
section: database
priority: optional
maintainer: The clusternode authors
license: BSD-3-Clause
description: |-
  Redis Cluster node in one static binary
  clusternode implements the commands of Redis 7.2 with replication,
  automatic failover, Sentinel, RDB and AOF persistence, and Lua scripting.
umask: 0o022
contents:
  - {src: clusternode, dst: /usr/bin/clusternode}
  - {src: clusternode.service, dst: /usr/lib/systemd/system/clusternode.service}
  - {src: clusternode@.service, dst: /usr/lib/systemd/system/clusternode@.service}
  - {src: clusternode-sentinel.service, dst: /usr/lib/systemd/system/clusternode-sentinel.service}
  # The link is not in /usr/bin, where the Redis packages have a file of the same name.
  - {dst: /usr/lib/clusternode, type: dir}
  - {src: ../../bin/clusternode, dst: /usr/lib/clusternode/redis-sentinel, type: symlink}
  - {dst: /usr/share/clusternode, type: dir}
  - {src: clusternode.conf, dst: /usr/share/clusternode/clusternode.conf}
  - {src: sentinel.conf, dst: /usr/share/clusternode/sentinel.conf}
  - {src: prometheus-alerts.yml, dst: /usr/share/clusternode/prometheus-alerts.yml}
  - {src: completions/clusternode.bash, dst: /usr/share/bash-completion/completions/clusternode}
  - {src: completions/clusternode.fish, dst: /usr/share/fish/vendor_completions.d/clusternode.fish}
  - {src: completions/clusternode.zsh, dst: /usr/share/zsh/vendor-completions/_clusternode, packager: deb}
  - {src: completions/clusternode.zsh, dst: /usr/share/zsh/site-functions/_clusternode, packager: rpm}
  - {dst: /usr/share/doc/clusternode, type: dir}
  - {src: "*.md", dst: /usr/share/doc/clusternode/}
  - {src: docs, dst: /usr/share/doc/clusternode/docs, type: tree}
  - {src: LICENSE, dst: /usr/share/doc/clusternode/LICENSE}
  - {src: LICENSE, dst: /usr/share/doc/clusternode/copyright, packager: deb}
  - {src: THIRD_PARTY_LICENSES, dst: /usr/share/doc/clusternode/THIRD_PARTY_LICENSES}
scripts:
  postinstall: scripts/postinstall
  preremove: scripts/preremove
  postremove: scripts/postremove
overrides:
  deb:
    depends: [passwd]
  rpm:
    depends: [/usr/sbin/useradd]
