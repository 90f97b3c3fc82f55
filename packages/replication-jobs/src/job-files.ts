/* The files of `holdfast replicate`. They have an entry of their own, because the parser of YAML takes long to load. */
export { readJobFile } from "./jobs/job-file.ts";
export { readClientsFile } from "./sides/clients-file.ts";
