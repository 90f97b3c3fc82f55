export { abortListeners } from "./rules/abort-listeners.ts";
export { appImports, facadeImports } from "./rules/assembly.ts";
export { documentedImports, internalPins, namedExports, ownerImports } from "./rules/boundary.ts";
export { byteCopies } from "./rules/byte-copies.ts";
export { commandLine, errorCodes, logEvents } from "./rules/catalogues.ts";
export { importRows, circles } from "./rules/import-order.ts";
export { lateImports } from "./rules/late-imports.ts";
export { links } from "./rules/links.ts";
export { namedPages } from "./rules/named-pages.ts";
export { packageParts } from "./rules/package-parts.ts";
export { patientTimes } from "./rules/patient-times.ts";
export { projects } from "./rules/projects.ts";
export { publicFace } from "./rules/public-face.ts";
export { publishing } from "./rules/publishing.ts";
export { rootPackage } from "./rules/root-package.ts";
export { storageOrder } from "./rules/storage-order.ts";
export { tasks } from "./rules/tasks.ts";
export { workplace } from "./rules/workplace.ts";
export {
  describeFinding,
  type Finding,
  readTree,
  REPOSITORY_ROOT,
  type Rule,
  type SourceFile,
} from "./tree.ts";
