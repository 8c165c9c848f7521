# shellcheck shell=sh
# Installs Debian packages in a way that survives a power cut.

# apt syncs no lists, and dpkg neither configuration files nor what a package's scripts write. A power cut can leave
# them empty, and no later run would notice. So the new packages are noted until all is on the disk.
unsynced=/var/lib/muster-setup.packages

install_packages() {
  if [ -e $unsynced ]; then
    step 'removing the packages that a power cut has left unfinished'
    xargs --no-run-if-empty dpkg --purge --force-depends --force-remove-reinstreq <$unsynced
    rm -rf /var/lib/apt/lists/*
    apt-get clean
  fi
  echo | save $unsynced 644 root
  dpkg --configure --pending || true
  set -- --fix-broken --no-remove --no-install-recommends --no-upgrade "$@"
  result=0
  # shellcheck disable=SC2015 # Any step that fails sets the result.
  step 'fetching packages' && apt-get update --quiet=2 --error-on=any &&
    apt-get install --quiet=2 --download-only "$@" && plan=$(apt-get install --simulate "$@") &&
    printf '%s\n' "$plan" | awk 'BEGIN { print "" } $1 == "Inst" && $3 ~ /^[(]/ { print $2 }' | save $unsynced 644 root &&
    step 'installing packages' && apt-get install --quiet=2 "$@" || result=$?
  flush
  rm $unsynced
  flush
  return $result
}
