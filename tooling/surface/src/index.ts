export { brokenTypes } from "./compare-types.ts";
export { recordTypes } from "./declarations.ts";
export { packageReferenceOf } from "./reference.ts";
