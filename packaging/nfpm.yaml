# What is in the package. build.sh sets the variables and SOURCE_DATE_EPOCH,
# which is every file's time. No license: and no Vcs-*: unknown in a binary package.
name: muster
arch: ${ARCH}
platform: linux
version: ${DEB_VERSION}
version_schema: none
section: net
priority: optional
maintainer: ${MAINTAINER}
description: |
  one etcd cluster out of many boards
  Boards that share a profile discover each other on the network, create an
  etcd cluster and keep it running when addresses change, disks fail, or
  boards come and go.
  .
  One static binary and one systemd service; nothing else is needed${NOTE}
depends:
  # 247: what postinst calls, and what most of the unit is understood by.
  - systemd (>= 247)
recommends:
  # To verify the monitoring service of alert.ping.
  - ca-certificates
deb:
  # build.sh does that, with the real xz.
  compression: none
  fields:
    # `agent upgrade` must know it before it installs anything.
    Etcd-Version: ${ETCD_VERSION}
    # `agent card` and `agent install` of 0.6.0 refuse an application that is not listed here.
    Muster-Applications: k3s postgresql
scripts:
  preinstall: packaging/preinst
  postinstall: packaging/postinst
  preremove: packaging/prerm
  postremove: packaging/postrm
contents:
  - {src: "${STAGE}/${ARCH}/agent", dst: /usr/bin/agent, expand: true, file_info: {mode: 0755}}
  - {src: "${STAGE}/muster.service", dst: /usr/lib/systemd/system/muster.service, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster-profile.service", dst: /usr/lib/systemd/system/muster-profile.service, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster-mount.service", dst: /usr/lib/systemd/system/muster-mount.service, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster-hostname.service", dst: /usr/lib/systemd/system/muster-hostname.service, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster-quorum.service", dst: /usr/lib/systemd/system/muster-quorum.service, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster-quorum.target", dst: /usr/lib/systemd/system/muster-quorum.target, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster-reboot.service", dst: /usr/lib/systemd/system/muster-reboot.service, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster-reboot.timer", dst: /usr/lib/systemd/system/muster-reboot.timer, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster-upgrade.service", dst: /usr/lib/systemd/system/muster-upgrade.service, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster-upgrade.path", dst: /usr/lib/systemd/system/muster-upgrade.path, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster-action.service", dst: /usr/lib/systemd/system/muster-action.service, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster-action.path", dst: /usr/lib/systemd/system/muster-action.path, expand: true, file_info: {mode: 0644}}
  # The applications' setups. The unit is not the owner's to enable: it does nothing until root selects an application.
  - {src: packaging/applications/muster-setup.service, dst: /usr/lib/systemd/system/muster-setup.service, file_info: {mode: 0644}}
  - {src: ../muster-setup.service, dst: /usr/lib/systemd/system/multi-user.target.wants/muster-setup.service, type: symlink, file_info: {mode: 0777}}
  - {src: packaging/applications/setup, dst: /usr/lib/muster/setup, file_info: {mode: 0755}}
  - {src: packaging/applications/*.sh, dst: /usr/lib/muster/, file_info: {mode: 0644}}
  - {src: packaging/applications/k3s/*.sh*, dst: /usr/lib/muster/k3s/, file_info: {mode: 0644}}
  # Without a slash at the end of dst, nfpm keeps the folders below src.
  - {src: packaging/applications/k3s/systemd, dst: /usr/lib/muster/k3s/systemd, file_info: {mode: 0644}}
  - {src: packaging/applications/postgresql/*.sh*, dst: /usr/lib/muster/postgresql/, file_info: {mode: 0644}}
  - {src: packaging/applications/postgresql/muster-postgresql.service, dst: /usr/lib/systemd/system/muster-postgresql.service, file_info: {mode: 0644}}
  - {src: packaging/applications/postgresql/sbin/, dst: /usr/lib/muster/postgresql/sbin/, file_info: {mode: 0755}}
  - {src: packaging/applications/postgresql/systemd, dst: /usr/lib/muster/postgresql/systemd, file_info: {mode: 0644}}
  - {src: systemd/muster.sysusers, dst: /usr/lib/sysusers.d/muster.conf, file_info: {mode: 0644}}
  # Makes /etc/muster. The profile in it is the owner's, put there by join: no conffile.
  - {src: systemd/muster.tmpfiles, dst: /usr/lib/tmpfiles.d/muster.conf, file_info: {mode: 0644}}
  - {src: "${STAGE}/man/*.8.gz", dst: /usr/share/man/man8/, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/man/muster.yaml.5.gz", dst: /usr/share/man/man5/muster.yaml.5.gz, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/agent.bash", dst: /usr/share/bash-completion/completions/agent, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/agent.zsh", dst: /usr/share/zsh/vendor-completions/_agent, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/agent.fish", dst: /usr/share/fish/vendor_completions.d/agent.fish, expand: true, file_info: {mode: 0644}}
  # The command's second name.
  - {src: agent, dst: /usr/bin/muster, type: symlink, file_info: {mode: 0777}}
  - {src: agent.8.gz, dst: /usr/share/man/man8/muster.8.gz, type: symlink, file_info: {mode: 0777}}
  - {src: "${STAGE}/muster.bash", dst: /usr/share/bash-completion/completions/muster, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster.zsh", dst: /usr/share/zsh/vendor-completions/_muster, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/muster.fish", dst: /usr/share/fish/vendor_completions.d/muster.fish, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/profile.yaml", dst: /usr/share/doc/muster/examples/profile.yaml, expand: true, file_info: {mode: 0644}}
  - {src: packaging/prometheus/rules.yaml, dst: /usr/share/muster/prometheus/rules.yaml, file_info: {mode: 0644}}
  - {src: packaging/prometheus/dashboard.json, dst: /usr/share/muster/prometheus/dashboard.json, file_info: {mode: 0644}}
  # The only conffile. dpkg asks, and unattended-upgrades then holds a package back, where a file was
  # edited and a new version changes it too: so this text does not change without need.
  - {src: packaging/needrestart.conf, dst: /etc/needrestart/conf.d/muster.conf, type: config, file_info: {mode: 0644}}
  # From this copy postinst repairs the conffile after a power cut.
  - {src: packaging/needrestart.conf, dst: /usr/share/muster/needrestart.conf, file_info: {mode: 0644}}
  - {src: packaging/52muster, dst: /usr/share/doc/muster/examples/52muster, file_info: {mode: 0644}}
  - {src: "${STAGE}/${ARCH}/copyright", dst: /usr/share/doc/muster/copyright, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/changelog.gz", dst: /usr/share/doc/muster/changelog.gz, expand: true, file_info: {mode: 0644}}
  - {src: packaging/lintian-overrides, dst: /usr/share/lintian/overrides/muster, file_info: {mode: 0644}}
