/* Internal names for paths and addresses. The command loads them to parse its arguments, so they import no driver. */
export { factsOfDescriptor, factsOfPath } from "./files/file-facts.ts";
export { DEFAULT_LISTEN_ADDRESS } from "./listen-address.ts";
