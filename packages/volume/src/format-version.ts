/*
 * Format versions of a volume, and their releases.
 *
 * One number covers everything on a volume. Each version keeps its decoders and has one upgrade step to the next, which a server of
 * a newer release performs (reign/upgrade.ts of the server package).
 */

export { otherBuild, RELEASE } from "./release.ts";

/** Longest name of a release in bytes. */
export const RELEASE_BYTES_MAX = 30;

/** The format version that this code writes. */
export const FORMAT_VERSION = 8;

/**
 * The version of the messages of members and clients. Releases with the same one work together. Only an incompatible change raises it,
 * together with {@link FORMAT_VERSION} and {@link SHARED_FORMAT_VERSION_MIN} (docs/internals/protocols/releases.md).
 */
export const PROTOCOL_VERSION = 1;

/** The lowest format version whose releases speak this protocol. This release can be a member of such a volume without upgrading it. */
export const SHARED_FORMAT_VERSION_MIN = 7;

/** The lowest format version whose folders use the page cache on Linux, and whose journals may have relaxed entries. */
export const CACHED_FORMAT_VERSION_MIN = 5;

/** The release that made volumes of format 1, which name neither a version in their state nor a release. */
export const FIRST_RELEASE = "0.1.0";

/** The hash in the super block of each earlier format version. docs/internals/formats/volume.md says how the versions differ. */
export const EARLIER_FORMAT_HASHES: ReadonlyMap<number, bigint> = new Map([
  [1, 0xd173_e2b0_a9e4_e252n],
  [2, 0x7071_7680_5cc6_1ff2n],
  [3, 0xd119_3d61_de7a_2fdfn],
  [4, 0xd119_3d61_de7a_2fdfn],
  [5, 0xd119_3d61_de7a_2fdfn],
  [6, 0x5bb1_4ae3_604d_6fbdn],
  [7, 0x5bb1_4ae3_604d_6fbdn],
]);
