#!/bin/sh
# Brings stock etcd servers of older versions into a directory: stock.sh DIR. Those from 3.5 on are built from their
# modules, 3.4 is Debian's.
set -eu
mkdir -p "$1"
cd "$1"
out=$PWD
for version in 3.5.2 3.5.35 3.6.5 3.6.16; do
	[ ! -e "$out/etcd-$version" ] || continue
	work=$(mktemp -d)
	(
		cd "$work"
		printf 'module stock\n\ngo 1.24\n' >go.mod
		printf 'package stock\n\nimport _ "go.etcd.io/etcd/server/v3/etcdmain"\n' >stock.go
		export GOFLAGS=-mod=mod
		go get "go.etcd.io/etcd/server/v3@v$version"
		go build -trimpath -o "$out/etcd-$version" go.etcd.io/etcd/server/v3
	)
	rm -rf "$work"
done
# Its own etcdctl too: a snapshot that it restores keeps the former members in the database.
for pair in etcd-server:etcd etcd-client:etcdctl; do
	package=${pair%:*} program=${pair#*:}
	[ ! -e "$program-3.4" ] && command -v apt-get >/dev/null || continue
	work=$(mktemp -d)
	(cd "$work" && apt-get download "$package/bookworm" && dpkg-deb -x ./*.deb . && mv "usr/bin/$program" "$out/$program-3.4") ||
		echo "$program 3.4 is left out: this machine has no package of Debian 12" >&2
	rm -rf "$work"
done
