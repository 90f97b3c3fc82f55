export { currentHost } from "./current-host.ts";
