/*
 * Decides whether a type of today can stand where a released one stood.
 *
 * Values flow out of Holdfast (results) or into it (arguments). What flows out today must be what was promised, and what was allowed to flow in
 * must still be accepted. Each parameter list turns the flow around.
 *
 * The compiler's own assignability does not answer this. It lets a method narrow its parameters and an object lose an optional member, and it
 * tells two copies of a class apart. Two additions pass here that it would refuse: new members of objects that only Holdfast makes, and new
 * names in a result's set of names, such as error codes.
 */
import ts from "typescript-api";
import { isForeign, isPrivate } from "./published.ts";

/** One place in an interface. */
export interface Place {
  /** For people: `holdfast Dataset.put(options).expiresMs`. */
  readonly path: string;
  readonly flow: "in" | "out";
  readonly released: ts.Type;
  readonly now: ts.Type;
}

type Findings = readonly string[];

/** Types that the compiler works out only when their parameters are known. */
const DEFERRED = ts.TypeFlags.Instantiable & ~ts.TypeFlags.TypeParameter;

/** Compares the types of one program. */
export class TypeFit {
  readonly #checker: ts.TypeChecker;
  readonly #known: Record<Place["flow"], Map<ts.Type, Map<ts.Type, Findings>>> = {
    in: new Map(),
    out: new Map(),
  };
  /** The places whose members are being compared. */
  readonly #open: Place[] = [];

  constructor(checker: ts.TypeChecker) {
    this.#checker = checker;
  }

  /** What does not fit. A type that is met again keeps the findings of its first place. */
  compare(place: Place): Findings {
    const { flow, released, now } = place;
    if (released === now) return [];
    const known = this.#known[flow].get(released) ?? new Map<ts.Type, Findings>();
    this.#known[flow].set(released, known);
    const before = known.get(now);
    if (before !== undefined) return before;
    // A type that refers to itself fits there if it fits elsewhere.
    known.set(now, []);
    const findings = this.#compareAnew(place);
    if (isOurs(released)) known.set(now, findings);
    else known.delete(now);
    return findings;
  }

  #compareAnew(place: Place): Findings {
    const { source, target } = endsOf(place);
    if (target.flags & (ts.TypeFlags.Any | ts.TypeFlags.Unknown | ts.TypeFlags.Void)) return [];
    // `any` would fit, and the next record would then promise nothing.
    if (source.flags & ts.TypeFlags.Any && place.flow === "out") return this.#unless(false, place);
    if (source.flags & ts.TypeFlags.Never) return [];
    if (source.isUnion() || target.isUnion()) return this.#compareUnions(place);
    if (source.isTypeParameter() && target.isTypeParameter())
      return this.#unless(positionOf(source) === positionOf(target), place);
    if (source.flags & target.flags & DEFERRED)
      return this.#unless(this.#text(source) === this.#text(target), place);
    // The record has its own copy of each symbol.
    if (source.flags & target.flags & ts.TypeFlags.UniqueESSymbol)
      return this.#unless(nameOf(source) === nameOf(target), place);
    if (isObject(source) && isObject(target)) return this.#compareObjects(place);
    // A released call may have become generic.
    const bound = target.isTypeParameter() && target === place.now && place.flow === "in";
    if (bound)
      return this.compare({ ...place, now: target.getConstraint() ?? this.#checker.getUnknownType() });
    return this.#unless(this.#checker.isTypeAssignableTo(source, target), place);
  }

  #compareUnions(place: Place): Findings {
    const { source, target } = endsOf(place);
    const targets = membersOf(target);
    if (place.flow === "out" && hasMoreNames(place)) return [];
    if (place.flow === "out" && hasLostName(place)) return this.#unless(false, place);
    return membersOf(source).flatMap((one) => {
      if (targets.includes(one)) return [];
      // Only a namesake, or the only object, can explain what has changed inside.
      const namesakes = targets.filter((other) => isOurs(one) && nameOf(other) === nameOf(one));
      const likely = namesakes.length === 1 && !nameOf(one).startsWith("__") ? namesakes : targets;
      const tries = likely.map((other) => ({ other, findings: this.compare(between(place, one, other)) }));
      if (tries.some(({ findings }) => findings.length === 0)) return [];
      const [only, second] = tries.filter(({ other }) => isObject(one) && isObject(other));
      return only !== undefined && second === undefined ? only.findings : this.#unless(false, place);
    });
  }

  #compareObjects(place: Place): Findings {
    const { flow, released, now } = place;
    const { source, target } = endsOf(place);
    if (flow === "in" && this.#isHandle(released) && nameOf(released) === nameOf(now))
      return this.#compareArguments(place);
    if (!isOurs(released) && !isOurs(now)) {
      if (this.#isSameContainer(source, target)) return this.#compareArguments(place);
      if (this.#checker.isTypeAssignableTo(source, target)) return [];
      if (this.#checker.isArrayLikeType(target) || this.#argumentsOf(target).length === 0)
        return this.#unless(false, place);
    }
    if (this.#isWithinItself(place)) return this.#compareArguments(place);
    this.#open.push(place);
    const findings = [
      ...this.#compareMembers(place),
      ...this.#compareIndexes(place),
      ...this.#compareSignatures(place, ts.SignatureKind.Call),
      ...this.#compareSignatures(place, ts.SignatureKind.Construct),
    ];
    this.#open.pop();
    return findings;
  }

  /** A generic method such as `dataset<U>(): Items<U>` of `Items<T>` gives a new type each time, without end. */
  #isWithinItself({ flow, released, now }: Place): boolean {
    return (
      isOurs(released) &&
      this.#argumentsOf(released).length > 0 &&
      this.#open.some(
        (outer) =>
          outer.flow === flow && outer.released.symbol === released.symbol && outer.now.symbol === now.symbol,
      )
    );
  }

  #isHandle(type: ts.Type): boolean {
    return ((type.getSymbol()?.flags ?? 0) & ts.SymbolFlags.Class) !== 0;
  }

  /** True for two promises, two lists and the like. An array is also a read-only array. */
  #isSameContainer(source: ts.Type, target: ts.Type): boolean {
    const checker = this.#checker;
    if (checker.isTupleType(source) || checker.isTupleType(target))
      return (
        checker.isTupleType(source) &&
        checker.isTupleType(target) &&
        this.#argumentsOf(source).length === this.#argumentsOf(target).length
      );
    if (checker.isArrayType(source) && nameOf(target) === "ReadonlyArray") return true;
    return source.getSymbol() === target.getSymbol() && this.#argumentsOf(source).length > 0;
  }

  #compareArguments(place: Place): Findings {
    const today = this.#argumentsOf(place.now);
    return this.#argumentsOf(place.released).flatMap((released, index) =>
      this.compare({ ...place, released, now: today[index] ?? released }),
    );
  }

  #argumentsOf(type: ts.Type): readonly ts.Type[] {
    if (!(type.flags & ts.TypeFlags.Object)) return [];
    // The flags say what kind of object type it is.
    const reference = type as ts.TypeReference;
    if (!(reference.objectFlags & ts.ObjectFlags.Reference)) return [];
    return this.#checker.getTypeArguments(reference).slice(0, reference.target.typeParameters?.length ?? 0);
  }

  #compareMembers(place: Place): Findings {
    const { path, flow } = place;
    const [released, today] = [publicMembers(place.released), publicMembers(place.now)];
    const changed = [...released].flatMap(([name, before]) => {
      const after = today.get(name);
      if (after === undefined)
        return flow === "in" && isInherited(before) ? [] : [`${path}.${name} is missing`];
      // What a class inherits from a library is the library's promise.
      if (isOurs(place.released) && isInherited(before) && before.valueDeclaration === after.valueDeclaration)
        return [];
      if (flow === "in" && isOptional(before) && !isOptional(after))
        return [`${path}.${name} has become required`];
      if (flow === "out" && !isOptional(before) && isOptional(after))
        return [`${path}.${name} has become optional`];
      const types = {
        released: this.#checker.getTypeOfSymbol(before),
        now: this.#checker.getTypeOfSymbol(after),
      };
      return this.compare({ path: `${path}.${name}`, flow, ...types });
    });
    const demanded = [...today].filter(
      ([name, member]) => flow === "in" && !released.has(name) && !isOptional(member),
    );
    return [...changed, ...demanded.map(([name]) => `${path}.${name} is new and required`)];
  }

  #compareIndexes(place: Place): Findings {
    const today = this.#checker.getIndexInfosOfType(place.now);
    return this.#checker.getIndexInfosOfType(place.released).flatMap(({ keyType, type }) => {
      const path = `${place.path}[${this.#text(keyType)}]`;
      const now = today.find((index) => index.keyType === keyType)?.type;
      return now === undefined
        ? [`${path} is missing`]
        : this.compare({ ...place, path, released: type, now });
    });
  }

  /** Each way to call the target must be a way to call the source. */
  #compareSignatures(place: Place, kind: ts.SignatureKind): Findings {
    const callable = (type: ts.Type): readonly ts.Signature[] =>
      this.#checker
        .getSignaturesOfType(type, kind)
        .filter(({ declaration }) => declaration === undefined || !isPrivate(declaration));
    const { source, target } = endsOf(place);
    return callable(target).flatMap((wanted) => {
      const tries = callable(source).map((given) =>
        place.flow === "out"
          ? this.#compareCalls(place, wanted, given)
          : this.#compareCalls(place, given, wanted),
      );
      return tries.toSorted((left, right) => left.length - right.length)[0] ?? this.#unless(false, place);
    });
  }

  #compareCalls({ path, flow }: Place, released: ts.Signature, now: ts.Signature): Findings {
    const inward = flow === "out" ? "in" : "out";
    const count = Math.max(released.parameters.length, now.parameters.length);
    const parameters = Array.from({ length: count }, (_, index) => {
      const [before, after] = [this.#parameterOf(released, index), this.#parameterOf(now, index)];
      const where = `${path}(${(before ?? after)?.name})`;
      // A function of the caller may ignore the arguments that it is given since.
      if (before === undefined)
        return flow === "out" && after?.isNeeded === true ? [`${where} is new and required`] : [];
      if (after === undefined) return [`${where} is missing`];
      if (flow === "out" && after.isNeeded && !before.isNeeded) return [`${where} has become required`];
      return this.compare({ path: where, flow: inward, released: before.type, now: after.type });
    });
    const bounds = (released.typeParameters ?? []).map((parameter, index) => {
      const bound = now.typeParameters?.[index]?.getConstraint();
      if (bound === undefined) return [];
      const before = parameter.getConstraint() ?? this.#checker.getUnknownType();
      return this.compare({
        path: `${path}<${nameOf(parameter)}>`,
        flow: inward,
        released: before,
        now: bound,
      });
    });
    const result = this.compare({
      path: `${path}()`,
      flow,
      released: released.getReturnType(),
      now: now.getReturnType(),
    });
    return [...bounds.flat(), ...parameters.flat(), ...result];
  }

  #parameterOf(signature: ts.Signature, index: number): Parameter | undefined {
    const symbol = signature.parameters[index] ?? signature.parameters.at(-1);
    if (symbol === undefined) return undefined;
    const declared =
      symbol.valueDeclaration !== undefined && ts.isParameter(symbol.valueDeclaration)
        ? symbol.valueDeclaration
        : undefined;
    const isRest = declared?.dotDotDotToken !== undefined;
    if (index >= signature.parameters.length && !isRest) return undefined;
    const type = signature.getTypeParameterAtPosition(index);
    return { name: symbol.name, type, isNeeded: !isRest && declared?.questionToken === undefined };
  }

  #unless(fits: boolean, { path, released, now }: Place): Findings {
    return fits ? [] : [`${path}: ${this.#text(released)} has become ${this.#text(now)}`];
  }

  #text(type: ts.Type): string {
    return withoutSuffixes(this.#checker.typeToString(type, undefined, ts.TypeFormatFlags.NoTruncation));
  }
}

interface Parameter {
  readonly name: string;
  readonly type: ts.Type;
  readonly isNeeded: boolean;
}

/** Values of `source` are used as `target`. */
function endsOf({ flow, released, now }: Place): { readonly source: ts.Type; readonly target: ts.Type } {
  return flow === "in" ? { source: released, target: now } : { source: now, target: released };
}

function between(place: Place, source: ts.Type, target: ts.Type): Place {
  return place.flow === "in"
    ? { ...place, released: source, now: target }
    : { ...place, released: target, now: source };
}

function membersOf(type: ts.Type): readonly ts.Type[] {
  return type.isUnion() ? type.types : [type];
}

/** True if a set of several names has only gained names. */
function hasMoreNames({ released, now }: Place): boolean {
  const [before, after] = [membersOf(released), membersOf(now)];
  return (
    before.filter((type) => type.isStringLiteral()).length > 1 &&
    before.every((type) => after.includes(type)) &&
    after.every((type) => before.includes(type) || type.isStringLiteral())
  );
}

/** A program that compares a result with the lost name no longer compiles. */
function hasLostName({ released, now }: Place): boolean {
  return membersOf(released).some((type) => type.isStringLiteral() && !membersOf(now).includes(type));
}

function isObject(type: ts.Type): boolean {
  return type.isIntersection() ? type.types.every(isObject) : (type.flags & ts.TypeFlags.Object) !== 0;
}

/** True for objects whose members Holdfast declares, also through `Omit` and its kin. */
function isOurs(type: ts.Type): boolean {
  if (type.isIntersection()) return type.types.some(isOurs);
  const symbol = type.getSymbol();
  if (!isObject(type) || symbol === undefined) return false;
  return symbol.name.startsWith("__") || symbol.declarations?.some((one) => !isForeign(one)) === true;
}

function publicMembers(type: ts.Type): ReadonlyMap<string, ts.Symbol> {
  return new Map(
    type
      .getProperties()
      .filter(
        ({ name, valueDeclaration }) =>
          name !== "prototype" && (valueDeclaration === undefined || !isPrivate(valueDeclaration)),
      )
      .map((member) => [withoutSuffixes(member.name.replace(/^__@(.+)@\d+$/, "[$1]")), member]),
  );
}

function isInherited({ valueDeclaration }: ts.Symbol): boolean {
  return valueDeclaration !== undefined && isForeign(valueDeclaration);
}

function isOptional(member: ts.Symbol): boolean {
  return (member.flags & ts.SymbolFlags.Optional) !== 0;
}

/** Which parameter of its declaration it is; -1 for `this`. */
function positionOf(parameter: ts.TypeParameter): number {
  const [declaration] = parameter.symbol.declarations ?? [];
  if (declaration === undefined || !ts.isTypeParameterDeclaration(declaration)) return -1;
  const siblings = "typeParameters" in declaration.parent ? declaration.parent.typeParameters : undefined;
  return siblings?.findIndex((sibling) => sibling === declaration) ?? 0;
}

function nameOf(type: ts.Type): string {
  return withoutSuffixes(type.getSymbol()?.name ?? "");
}

/** The record has given them to names that it has twice. */
function withoutSuffixes(text: string): string {
  return text.replaceAll(/\$\d+/g, "");
}
