# shellcheck shell=sh disable=SC2154 # The script setup defines the variables.
# Removes the scripts and units that releases up to 0.6.0 have copied to a board. Each step is safe to repeat.

units=/etc/systemd/system
scripts='/usr/local/sbin/muster-addresses /usr/local/sbin/muster-replica /usr/local/sbin/muster-dump'

# retire FILE removes a file, or keeps it as FILE.edited if the owner has edited it.
retire() {
  rm -f "$1.new"
  [ -e "$1" ] || return 0
  if is_unedited "$1"; then rm "$1"; else mv --backup=numbered "$1" "$1.edited"; fi
}

retire_scripts() {
  # An owner who has turned the dumps off keeps that choice.
  if [ -e $units/muster-dump.timer ] && [ -e "$finished" ] && ! systemctl --quiet is-enabled muster-dump.timer; then
    touch "$state/no-dumps"
  fi
  for unit in muster-dump.timer muster-dump.service muster-addresses.service muster-replica.service muster-postgresql.service; do
    [ -e "$units/$unit" ] || continue
    systemctl --quiet disable --now "$unit"
    touch "$runtime/changed"
    retire "$units/$unit"
  done

  # Without this record, the service would end all sessions once more.
  if [ -e "$state/locked-out" ] && [ ! -e /var/lib/muster-postgresql ]; then
    install -D --mode=600 "$state/locked-out" /var/lib/muster-postgresql/locked-out
  fi

  guard=/usr/local/sbin/muster-postgresql
  [ ! -e $guard ] || is_unedited $guard || retire $guard
  # The owner's own settings for Patroni's unit stay in force, in a file of their own.
  settings=$units/patroni.service.d/muster.conf
  if [ -e $settings ] && ! is_unedited $settings; then
    save $units/patroni.service.d/muster-own.conf 644 root sed '/^ExecStartPre=.*muster-replica/d' $settings
    rm $settings
  fi
  rm -f $guard.new $settings.new "$runtime/dump" "$runtime/primary"
}

# remove_scripts comes last, because Patroni's old unit and the old guard need these files.
remove_scripts() {
  for file in $scripts /usr/local/lib/muster-postgresql/*.py; do retire "$file"; done
  rmdir /usr/local/lib/muster-postgresql 2>/dev/null || true
  rm -f "$runtime/edited"
  for file in /usr/local/sbin/muster-*.edited /usr/local/lib/muster-postgresql/*.edited "$units"/muster-*.edited; do
    [ ! -e "$file" ] || echo "$file" >>"$runtime/edited"
  done
}
