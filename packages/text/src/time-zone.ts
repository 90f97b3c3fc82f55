/**
 * False for a name of a time zone that `Intl` may take for another zone than its writer means. "BST" is Bangladesh, "EST" has no
 * summer time, and "Etc/GMT+1" is an hour behind UTC. Only UTC and the names of places are plain. The name need not exist.
 */
export function isPlainZoneName(name: string): boolean {
  return /^(?:UTC|GMT)$/i.test(name) || !/\d|^[a-z]{1,3}$/i.test(name);
}
