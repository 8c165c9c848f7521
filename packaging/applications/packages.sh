# shellcheck shell=sh
# Installs Debian packages in a way that survives a power cut.

# apt syncs no lists, and dpkg neither configuration files nor what a package's scripts write. A power cut can leave
# them empty, and no later run would notice. So the new packages are noted until all is on the disk.
unsynced=/var/lib/muster-setup.packages

unit_property() { systemctl show --value --property="$2" "$1.service"; }

# The owner's packages and commands run in cloud-final.service, and need apt's lock. But Raspberry Pi OS without a user
# holds that unit up for good, with a dialog that asks for one. The dialog ends within seconds if it has the answers.
await_cloud_init() {
  seconds_in_dialog=0
  until job=$(unit_property cloud-final Job) && [ -z "$job" ]; do
    if [ "$(unit_property userconfig ActiveState) $(unit_property cloud-final ActiveState)" = 'activating inactive' ]; then
      seconds_in_dialog=$((seconds_in_dialog + 2))
      [ $seconds_in_dialog -le 20 ] || return 0
    fi
    step 'waiting for cloud-init to finish'
    sleep 2
  done
}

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
