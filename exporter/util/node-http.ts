/**
 * The module `node:http`. An import statement would evaluate all of its exports, and so load
 * a WebSocket client, which needs about 5 MB.
 */
export const http: typeof import('node:http') = process.getBuiltinModule('node:http');
