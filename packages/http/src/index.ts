export { createObjectHandler } from "./object-handler.ts";
export type { ObjectHandlerOptions } from "./responder.ts";
export { createStatusHandler, type ShownDatabase } from "./status/status-handler.ts";
export type { StatusHandlerOptions } from "./status/status-site.ts";
