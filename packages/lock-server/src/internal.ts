/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./lock-server.ts";
export { NamedLockServer } from "./driver/named-lock-server.ts";
