/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export { btrfsEndpoint, type BtrfsEndpointOptions } from "./btrfs/btrfs-endpoint.ts";
export { zfsEndpoint } from "./zfs/zfs-endpoint.ts";
