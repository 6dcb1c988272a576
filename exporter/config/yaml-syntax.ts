import { type ErrorCode, isMap, isNode, isScalar, type YAMLError } from 'yaml';

type Explanation = readonly [mistake: string, remedy: string];

const CHECK_LINES =
  'Write "key: value", with a space after the colon, and check the indentation of this line and the next';
const ADD_QUOTES = 'Put the value in quotes';

/** These replace the messages of the YAML library, which can quote a secret and give no advice. */
const EXPLANATIONS: Readonly<Partial<Record<ErrorCode, Explanation>>> = {
  BAD_DQ_ESCAPE: ['Invalid escape sequence', 'Use single quotes'],
  BAD_INDENT: [
    'Wrong indentation, or an open bracket',
    'Align the keys of a section, and close each [ and {',
  ],
  BAD_SCALAR_START: ['A value starts with a reserved character', ADD_QUOTES],
  BLOCK_AS_IMPLICIT_KEY: ['A value contains another key', CHECK_LINES],
  MISSING_CHAR: [
    'A character is missing',
    'Close each quote and bracket, and check the commas, the colons and the spaces after them',
  ],
  MULTILINE_IMPLICIT_KEY: ['A key does not end on its line', CHECK_LINES],
  MULTIPLE_DOCS: ['The file has several documents', 'Join them, without ---'],
  TAB_AS_INDENT: ['Tabs are not allowed as indentation', 'Write spaces instead'],
};

/** Common mistakes that share their code with others, so that only the library's message tells them apart. */
const EXPLANATIONS_BY_MESSAGE: readonly (readonly [RegExp, Explanation])[] = [
  [
    /^Missing closing .quote/,
    ['A quote is not closed', 'Look for it in this line and above'],
  ],
  [
    /^A block sequence may not|^All sequence items must/,
    ['Wrong indentation', 'Align the items of the list'],
  ],
  [
    /^Missing , .*sequence items/,
    [
      'A comma is missing',
      'Separate the items with commas, or put the value in quotes',
    ],
  ],
  [
    /^Comments must be separated/,
    ['A comment directly follows a value', 'Write a space before the #'],
  ],
  [/^Implicit map keys need/, ['A key has no value', CHECK_LINES]],
];

/** More specific remedies, each with a pattern that matches the faulty line. */
const REMEDIES_BY_LINE: readonly (readonly [RegExp, string])[] = [
  [/^ *\t/, 'Write spaces instead'],
  [/^```/, 'Remove the lines with ```'],
  [/: +[[*&!]/, ADD_QUOTES],
  [/: +[|>][+-]? *[^\s#+-]|: +[|>].*--/, 'Start the text on the next line, indented'],
];

/** Describes a syntax error and its remedy, without repeating any of the faulty line. */
export function explainSyntaxError({ code, message }: YAMLError, line: string): string {
  const [, explanation = explainErrorCode(code, line)] =
    EXPLANATIONS_BY_MESSAGE.find(([pattern]) => pattern.test(message)) ?? [];
  return `not valid YAML: ${explanation.join('. ')}`;
}

function explainErrorCode(code: ErrorCode, line: string): Explanation {
  const [mistake, general] = EXPLANATIONS[code] ?? ['Unexpected text', CHECK_LINES];
  const [, remedy = general] =
    REMEDIES_BY_LINE.find(([pattern]) => pattern.test(line)) ?? [];
  return [mistake, remedy];
}

/** Lists the nested keys whose values contain an offset of the text, the outermost first. */
export function findEnclosingKeys(node: unknown, offset: number): string[] {
  for (const { key, value } of isMap(node) ? node.items : []) {
    if (!isScalar(key) || !isNode(value) || !value.range) continue;
    const [start, end] = value.range;
    if (start <= offset && offset < end)
      return [String(key.source), ...findEnclosingKeys(value, offset)];
  }
  return [];
}
