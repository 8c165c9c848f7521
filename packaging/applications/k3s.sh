mkdir -p /etc/rancher/k3s/config.yaml.d /etc/rancher/node /etc/systemd/system/k3s.service.d
(
  umask 077
  secret k3s/token >/etc/rancher/k3s/token
  # k3s refuses a known node with a new password, so a re-flashed card needs its old one.
  secret "k3s/nodes/$name" >/etc/rancher/node/password
)
agent env --format k3s >/etc/rancher/k3s/config.yaml.d/muster.yaml
echo 'token-file: /etc/rancher/k3s/token' >>/etc/rancher/k3s/config.yaml.d/muster.yaml
cat >/etc/systemd/system/k3s.service.d/muster.conf <<END
[Unit]
Wants=muster-quorum.target
After=muster-quorum.target
END

command -v curl >/dev/null || install_packages curl ca-certificates
curl --silent --show-error --fail --location --max-time 60 --output /run/k3s-install.sh https://get.k3s.io
# A card that is flashed later gets the version of the others.
version=$(get k3s/version)
INSTALL_K3S_VERSION=$version sh /run/k3s-install.sh server
systemctl start k3s
version=$(k3s --version | awk '$1 == "k3s" { print $3 }')
put k3s/version "$version"

address=$(hostname --all-ip-addresses | cut -d ' ' -f 1)
kubeconfig=$(sed "s,//127.0.0.1:,//$address:," /etc/rancher/k3s/k3s.yaml)
put k3s/kubeconfig "$kubeconfig"
