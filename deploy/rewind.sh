#!/bin/sh
# Replaces the volumes of a stopped lab, mounted below /volumes, with /snapshot. Usage: rewind.sh REVISION INITIAL_CLUSTER TOKEN
# Everything is unpacked before anything is deleted, so a damaged snapshot or a full disk leaves the lab as it was.
set -eu
draft=.lenj-rewound
cd /volumes
rm -rf ./*/$draft
trap 'rm -rf /volumes/*/$draft' EXIT
store() { node /opt/lenj/dist/programs/store.js "$@"; }
status=$(store snapshot status /snapshot/store.db --write-out=json)
saved=$(echo "$status" | sed -n 's/.*"revision": *\([0-9]*\).*/\1/p')
for member in $(echo "$2" | tr , ' '); do
  store restore /snapshot/store.db --name="${member%%=*}" --data-dir="${member%%=*}/$draft" --initial-advertise-peer-urls="${member#*=}" \
    --initial-cluster="$2" --initial-cluster-token="$3" --bump-revision=$(($1 - saved)) --mark-compacted
done
for volume in *; do
  mkdir -p "$volume/$draft"
  [ ! -e "/snapshot/$volume.tar" ] \
    || tar --extract --numeric-owner --xattrs --file="/snapshot/$volume.tar" --directory="$volume/$draft"
done
sync -f ./*
for volume in *; do
  # Static pod manifests are the user's files, and in no snapshot.
  find "$volume" -mindepth 1 -maxdepth 1 ! -name $draft ! -name manifests -exec rm -rf {} +
  find "$volume/$draft" -mindepth 1 -maxdepth 1 -exec mv --target-directory="$volume" {} +
done
sync -f ./*
