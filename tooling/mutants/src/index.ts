export * from "./import-mutant.ts";
export * from "./mutation.ts";
export * from "./mutations.ts";
