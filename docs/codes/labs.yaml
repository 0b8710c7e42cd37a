title: Labs
codes:
  state-directory-not-empty:
    example: "Cannot create a lab in /home/me/work: it has files that the lab would overwrite. Choose another directory with --state."
    meaning: >-
      A lab deletes and overwrites only what it created, so it does not start in a directory that has other files under the names that it uses. The directory
      also cannot be under `/run` or `/var/log`, which nodes replace with their own.
    remedy: Pass a new or empty directory to `--state`. If you tried to delete a rootless lab with `rm`, the message has a command that removes the rest.
  store-data-lost:
    example: |
      The lab's store has lost data: /home/me/.lenj/hosts/store-1/member is missing.
      Go back to a snapshot with `lenj rewind NAME`, or delete /home/me/.lenj/store-founded to start with what is left, if the store can.
    meaning: >-
      Half or more of the store's members are missing, or their files differ from what `lenj down` recorded in `hosts/store-N/stopped.json`. After a crash
      there is no such record, so `lenj up` notices only a missing member.
    remedy: Restore a snapshot with `lenj rewind NAME`. To start over with an empty cluster, run `lenj down --purge` and `lenj up`.
  snapshot-damaged:
    example: "Cannot use snapshot before: /home/me/.lenj/snapshots/before/store.db is missing. Delete the snapshot with `lenj snapshot remove before`."
    meaning: >-
      A file of the snapshot has changed since it was saved. `lenj snapshot list` compares names and sizes with the snapshot's `files.json`, which snapshots of
      earlier releases lack. `lenj rewind` and `lenj fork` also verify the checksums of the store's data and of all other files, except sparse files above 64 MiB.
      The lab keeps running unchanged.
    remedy: Use another snapshot, or do what the message says to use the rest of this one. You can always remove a damaged snapshot.
  egress-through-nat:
    example: "egress: pods reach the host's networks through NAT (--no-egress turns this off)"
    meaning: Root passed `--egress` on a host without slirp4netns. Until `lenj down`, the lab turns on IP forwarding and adds an nftables table on the host.
    remedy: To leave the host's network settings unchanged, install slirp4netns and restart the lab, or pass `--no-egress`.
