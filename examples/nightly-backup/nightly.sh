#!/bin/sh
# sh nightly.sh DATABASE FOLDER [KEEP]: backs up a database or a volume that is in use, and keeps the newest KEEP backups (7).
#
# In a crontab:  15 3 * * *  sh /srv/app/nightly-backup/nightly.sh /srv/app/data /mnt/backups
# To restore:    holdfast restore /mnt/backups/nightly-TIME.backup new.hf
set -eu
# Neither a shell nor cron knows the commands of the project around this folder. "node" must be on the PATH.
PATH=$(dirname "$0")/../node_modules/.bin:$PATH
volume=$1 folder=$2 keep=${3:-7}
[ "$keep" -ge 1 ] || { echo "KEEP must be 1 or more" >&2; exit 2; }

mkdir -p "$folder"
# The file gets its name only when it is whole. After a failure the script ends here, and the older backups stay.
holdfast backup "$volume" "$folder/nightly-$(date -u +%Y%m%dT%H%M%SZ).backup"

# The shell sorts the names, so the oldest comes first.
set -- "$folder"/nightly-*.backup
while [ $# -gt "$keep" ]; do
  rm -- "$1"
  shift
done
