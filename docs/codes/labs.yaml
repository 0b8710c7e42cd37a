title: Labs
codes:
  state-directory-not-empty:
    example: "Cannot create a lab in /home/me/work: it has files that the lab would overwrite. Choose another directory with --state."
    meaning: A lab deletes and overwrites only what it created, so it does not start in a directory that has other files under the names that it uses.
    remedy: Pass a new or empty directory to `--state`.
