/** The read cache's flag on a row. Cursors ignore it. */
export const RowMark = {
  none: 0,
  /** A get has returned this value, so the next value of the key is worth caching. */
  read: 1,
  /** The segments have a newer value, which the cache did not take. */
  outdated: 2,
} as const;
