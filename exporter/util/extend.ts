/**
 * Returns `{ ...base, ...fields }`, for code that runs in every read. If a literal starts with a
 * spread and adds keys, the V8 of Node.js 20 creates a new hidden class for each result. That
 * slows down all code that reads the object, and fills the old generation.
 */
export const extend = <Base extends object, Fields extends object>(
  base: Base,
  fields: Fields,
): Omit<Base, keyof Fields> & Fields => Object.assign({}, base, fields);
