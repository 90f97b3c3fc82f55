/*
 * How a side of ZFS is set up.
 */
import type { Check, OptionChecks } from "@holdfast/environment";
import { checkFunction, checkText, oneOf, outOfRange, wrongType } from "@holdfast/environment/stable";

import type { StartCommand } from "../commands/start-command.ts";

/** Options of `zfsEndpoint`. */
export interface ZfsEndpointOptions {
  /** The top dataset of the endpoint, such as "tank/home". On a receiver it may be missing, but its parent must exist. */
  readonly root: string;
  /** A custom way to start `zfs`, for example with sudo or over ssh. By default `zfs` runs locally, as the user of this process. */
  readonly run?: StartCommand;
  /**
   * How encrypted datasets are sent. "raw", the default, sends them as stored on disk: no key is needed, and the receiver cannot read them. "decrypt"
   * sends plaintext, and the receiver's own settings decide whether the data is encrypted again.
   */
  readonly encrypted?: "raw" | "decrypt";
  /**
   * Properties that a dataset gets when it is received for the first time: `{ compression: "zstd" }`. They add to `readonly=on` and
   * `canmount=noauto`, or replace them.
   */
  readonly properties?: Readonly<Record<string, string>>;
}

const checkProperties: Check = (name, value) => {
  if (typeof value !== "object" || value === null || Array.isArray(value))
    throw wrongType(name, "an object", value);
  for (const [property, setting] of Object.entries(value)) {
    if (!/^[a-z0-9][\w:.@-]*$/.test(property)) throw outOfRange(name, "properties of ZFS", property);
    checkText(`${name}.${property}`, setting);
  }
};

/** Checks of each option. */
export const checkZfsOptions: OptionChecks<ZfsEndpointOptions> = {
  root: checkText,
  run: checkFunction,
  encrypted: oneOf("raw", "decrypt"),
  properties: checkProperties,
};
