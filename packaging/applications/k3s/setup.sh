# shellcheck shell=sh disable=SC2154 # The script setup defines the variables.
# Makes the board a k3s server whose datastore is the fleet's cluster.

foreign_installation() {
  if [ -e /var/lib/rancher/k3s ] || [ -e /etc/systemd/system/k3s.service ]; then echo 'k3s of its own'; fi
}

update() {
  for unit in k3s-muster-ca.path k3s-muster-ca.service k3s.service.d/muster.conf; do
    install_file "systemd/$unit" "/etc/systemd/system/$unit"
  done
  reload_units
}

set_up() {
  step 'checking the memory cgroup'
  if ! grep -qsw memory /sys/fs/cgroup/cgroup.controllers && ! grep -qs '^memory.*\s1$' /proc/cgroups; then
    echo 'k3s needs the memory cgroup: append cgroup_enable=memory to the one line of cmdline.txt on the boot partition'
    exit 1
  fi

  step 'configuring k3s'
  # A k3s that once starts without its token or datastore makes CAs of its own, and never joins the others.
  save /etc/rancher/k3s/token 600 root secret k3s/token
  # k3s refuses a known node with a new password, so a re-flashed card needs its old one.
  save /etc/rancher/node/password 600 root secret "k3s/nodes/$name"
  # k3s would take the default route's address, which may be on another network than the fleet.
  address=$(status 'print(status["board"]["address"])')
  device=$(ip -oneline address show to "$address" | awk '{ print $2; exit }')
  configuration=$(agent env --format k3s)
  save /etc/rancher/k3s/config.yaml.d/muster.yaml 644 root <<END
$configuration
token-file: /etc/rancher/k3s/token
node-ip: "$address"
flannel-iface: "${device:?no interface has $address}"
END
  update

  command -v curl >/dev/null || install_packages curl ca-certificates
  step 'installing k3s'
  curl --silent --show-error --fail --location --max-time 60 --output /run/k3s-install.sh https://get.k3s.io
  # k3s syncs none of these files, and fails for good on those that a power cut has left empty. It unpacks missing
  # programs again, and takes missing certificates and passwords from the datastore.
  [ ! -s /etc/systemd/system/k3s.service ] || systemctl stop k3s
  rm -rf /var/lib/rancher/k3s/data /var/lib/rancher/k3s/server/tls /var/lib/rancher/k3s/server/cred
  # A card that is flashed later gets the version of the others.
  version=$(get k3s/version)
  INSTALL_K3S_VERSION=$version INSTALL_K3S_SKIP_START=true timeout --verbose 1h sh /run/k3s-install.sh server

  step 'starting k3s'
  if ! timeout --verbose 15m systemctl start k3s; then
    journalctl --sync
    journalctl --boot --identifier=k3s --output=cat --lines=3
    exit 1
  fi
  version=$(k3s --version | awk '$1 == "k3s" { print $3 }')
  put k3s/version "$version"

  case $address in *:*) address=[$address] ;; esac
  kubeconfig=$(sed "s,server: https://.*:,server: https://$address:," /etc/rancher/k3s/k3s.yaml)
  put k3s/kubeconfig "$kubeconfig"
}
