/* The options of the command that belong to the suite. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { DATASETS_PER_TENANT } from "./orders.ts";
import type { ShopSizes } from "./shop-suite.ts";

/** The options as they were typed. */
export interface ShopWords {
  readonly datasets?: string | undefined;
  readonly checkout?: string | undefined;
}

/** Each tenant still has a customer. */
const DATASETS_MAX = 8000;

/** The sizes that the options change; a string is what is wrong with them. */
export function shopChoicesOf({ datasets, checkout }: ShopWords): Partial<ShopSizes> | string {
  const count = Number(datasets);
  if (datasets !== undefined && !(count > 0 && count <= DATASETS_MAX && count % DATASETS_PER_TENANT === 0))
    return `--datasets takes a multiple of ${DATASETS_PER_TENANT}, up to ${DATASETS_MAX}`;
  const command = checkout === undefined ? undefined : commandIn(checkout);
  if (command !== undefined && !existsSync(command))
    return "--checkout takes a clone in which npm run prepare has run";
  return {
    ...(datasets !== undefined && { datasetsCount: count }),
    ...(command !== undefined && { otherCommand: command }),
  };
}

/** The command of a built clone. */
export function commandIn(checkout: string): string {
  return resolve(checkout, "dist/command/holdfast.cjs");
}
