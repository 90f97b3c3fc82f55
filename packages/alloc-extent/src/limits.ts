/** Share of a volume's blocks in quarantine, in per cent, above which an operator must be told. */
export const QUARANTINE_ALARM_PERCENT = 10;

/** The most blocks granted to a server in advance for metadata (64 MiB). It bounds the space that a dead server keeps in quarantine. */
export const SERVER_GRANT_BLOCKS_MAX = 16_384;

/** The most unused blocks that a member should hold (256 MiB). It bounds the space that a dead member keeps in quarantine. */
export const MEMBER_GRANT_BLOCKS_MAX = 65_536;

/** Block numbers end here: byte offsets then end at 2^64, and every length is an exact number. */
export const BLOCK_NUMBER_END: bigint = 1n << 52n;
