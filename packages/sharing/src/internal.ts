/*
 * The entry point for the other packages of this repository. It also exports undocumented names, which any release may
 * change.
 */
export * from "./index.ts";
export { deleteRemains } from "./store/remains.ts";
