export { packageReferenceOf } from "./reference.ts";
