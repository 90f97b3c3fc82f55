export { WrongDigestError } from "./failures.ts";
