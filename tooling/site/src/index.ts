export { SITE } from "./places.ts";
export { serveSite } from "./serve.ts";
