export { declareIndexes } from "./builds.ts";
export { checkDeclared, readIndexes } from "./definitions.ts";
export { decodeRecord, recordKeyOf, RECORDS } from "./layout.ts";
export { checkSchema, declaredOf, WORK_OPTIONS } from "./options.ts";
export { packerOf } from "./packer.ts";
export type * from "./ports.ts";
export { RecordReader } from "./record-reader.ts";
export { type Declaration, RecordWriter } from "./record-writer.ts";
export { Records } from "./records.ts";
