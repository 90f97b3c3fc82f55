export { bundleCommand } from "./command/bundle.ts";
