/* Programs of the compiler. Those of one process share their parsed files, because each record is compared with the same declarations. */
import ts from "typescript-api";

const parsed = new Map<string, ts.SourceFile>();

/** Like `ts.createProgram`. A file is parsed again only if its text has changed. */
export function programOf(roots: readonly string[], options: ts.CompilerOptions): ts.Program {
  const host = ts.createCompilerHost(options);
  const getSourceFile: ts.CompilerHost["getSourceFile"] = (name, ...rest) => {
    const known = parsed.get(name);
    if (known !== undefined && known.text === host.readFile(name)) return known;
    const file = host.getSourceFile(name, ...rest);
    if (file !== undefined) parsed.set(name, file);
    return file;
  };
  return ts.createProgram(roots, options, { ...host, getSourceFile });
}
