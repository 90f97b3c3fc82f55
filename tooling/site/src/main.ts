/* `npm run docs [-- --serve] [--base /PATH/]` */
import { parseArgs } from "node:util";
import { buildSite } from "./build.ts";
import { SITE } from "./places.ts";
import { serveSite } from "./serve.ts";

const { values } = parseArgs({
  options: { serve: { type: "boolean" }, base: { type: "string", default: "/" } },
});
const base = `/${values.base}/`.replaceAll(/\/+/g, "/");

buildSite(base);
if (values.serve === true)
  console.log(`The site is at ${(await serveSite(base)).url} until you press Ctrl+C.`);
else console.log(`The site is in ${SITE}. Any web server can serve it, and so does: npm run docs -- --serve`);
