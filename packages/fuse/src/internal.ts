/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export { mount, type MountOptions, mountSupervised, type SupervisedMountOptions } from "./mount.ts";
export { whyNoMounts } from "./mounting/open-device.ts";
export { serveMount, type ServeOptions } from "./serving/serve-mount.ts";
