export { recordCommands } from "./commands.ts";
export { brokenPromises } from "./compare.ts";
export { recordExports } from "./exports.ts";
export { recordErrorCodes } from "./error-codes.ts";
export { recordSurface } from "./record.ts";
export { brokenTypes } from "./compare-types.ts";
export { recordTypes } from "./declarations.ts";
export { packageReferenceOf } from "./reference.ts";
