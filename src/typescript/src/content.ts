/**
 * Turns values into payloads, and results into values. A value arrives whole, or is refused.
 *
 * A lone file is raw content, and a value without files is JSON. Any other value is multipart/form-data: the part `$`
 * has it as JSON with null in the place of each file, and each further part is a file that is named after its place,
 * such as `pages/0`.
 *
 * The peer joins the results of children into such a form. Their parts have the file name `result`, and may be forms
 * themselves. The part `$arguments` is a form with further members of the value.
 */

const BINARY = 'application/octet-stream';
const MAX_DEPTH = 17;
const HASHED_AT_ONCE = 4 << 20;

/** Content that is not plain JSON. The media type is kept apart, because a `Blob` would change it to lower case. */
export interface Raw {
  type: string;
  content: Blob;
}

/** Returns the text of plain JSON, or else raw content. Equal values give equal bytes. Throws a `TypeError` at a loss. */
export async function encode(value: unknown): Promise<string | Raw> {
  const lone = asBlob(value);
  if (lone) return { type: (lone.type || BINARY) + suffixOf(lone).replace(/^\./, ';suffix=.'), content: lone };
  const files = new Map<string, Blob>();
  const text = JSON.stringify(withoutFiles(value ?? null, [], files));
  if (files.size === 0) return text;
  const boundary = await digest(new Blob([text, ...files.values()]));
  const head = (rest: string, type: string) => `--${boundary}\r\nContent-Disposition: form-data; ${rest}\r\nContent-Type: ${type}\r\n\r\n`;
  const parts = [...files].flatMap(([name, file]) =>
    [head(`name="${name}"; filename="${'name' in file ? `file${suffixOf(file)}` : 'bytes'}"`, BINARY), file, '\r\n']);
  const content = new Blob([head('name="$"', 'application/json'), text, '\r\n', ...parts, `--${boundary}--\r\n`]);
  return { type: `multipart/form-data;boundary=${boundary}`, content };
}

/** Reads a result: JSON as a value, a form as a value with a `File` in each place, and anything else as a `Blob`. */
export async function decode(response: Response, depth = 0): Promise<unknown> {
  const type = response.headers.get('Content-Type') ?? '';
  if (/^application\/json\s*(;|$)/i.test(type)) return parse(await response.text());
  if (!/^multipart\/form-data/i.test(type)) return response.blob();
  const form = await response.formData();
  if (!form.has('$')) return form;
  let value = parse(String(form.get('$')));
  form.delete('$');
  const parts: [string, File][] = [];
  form.forEach((file, name) => parts.push([name, file as File]));
  for (const [name, file] of parts) {
    const content = file.name === 'result' && file.type.startsWith('multipart/form-data') ? await decodeNested(file, depth + 1) : file;
    if (name === '$arguments') {
      value = { ...content as object, ...value };
      continue;
    }
    const steps = name.split('/').map(decodeURIComponent);
    const own = (parent: any, step: string) => (Object.hasOwn(parent ?? {}, step) ? parent[step] : undefined);
    if (steps.reduce(own, value) !== null) throw new TypeError(`The file ${name} has no place in the result.`);
    steps.slice(0, -1).reduce(own, value)[steps.at(-1)!] = content;
  }
  return value;
}

/** The boundary is read from the content, because the type of a `File` is in lower case. */
async function decodeNested(form: File, depth: number): Promise<unknown> {
  if (depth > MAX_DEPTH) throw new TypeError(`The forms of a result may be nested ${MAX_DEPTH} times.`);
  const boundary = /^--(.+)/m.exec(await form.slice(0, 1024).text())?.[1];
  return decode(new Response(form, { headers: { 'Content-Type': `multipart/form-data;boundary="${boundary}"` } }), depth);
}

/** Whether parsing may have rounded a whole number in this value. */
export function mayBeRounded(value: unknown): boolean {
  if (typeof value === 'number') return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  return typeof value === 'object' && value !== null && Object.values(value).some(mayBeRounded);
}

function parse(text: string): any {
  const value = JSON.parse(text);
  const numbers = mayBeRounded(value) ? text.replace(/\\./g, '').replace(/"[^"]*"/g, '').match(/[-+.\deE]+/g) : null;
  const rounded = numbers?.find(number => /^-?\d+$/.test(number) && !Number.isSafeInteger(Number(number)));
  if (rounded) throw new RangeError(`The result has the number ${rounded}, which JavaScript would round. Read it with download().`);
  return value;
}

function withoutFiles(value: any, place: string[], files: Map<string, Blob>): unknown {
  const file = asBlob(value);
  if (file) {
    files.set(place.map(encodeURIComponent).join('/'), file);
    return null;
  }
  if (value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value)) return value;
  if (Array.isArray(value) || (ArrayBuffer.isView(value) && 'length' in value)) {
    return Array.from(value as unknown[], (element, index) => withoutFiles(element, [...place, String(index)], files));
  }
  if (typeof value?.toJSON === 'function' && value.toJSON() !== null) return withoutFiles(value.toJSON(), place, files);
  if (Object.prototype.toString.call(value) !== '[object Object]' || Symbol.iterator in value || Symbol.asyncIterator in value) {
    const what = typeof value === 'object' ? value.constructor?.name : typeof value === 'number' ? value : typeof value;
    throw new TypeError(`${['payload', ...place].join('.')} cannot be sent, because JSON has no ${what}.`);
  }
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return Object.fromEntries(members.map(([name, member]) => [name, withoutFiles(member, [...place, name], files)]));
}

function asBlob(value: unknown): Blob | null {
  if (value instanceof ArrayBuffer || value instanceof Uint8Array) return new Blob([value as BlobPart]);
  return value instanceof Blob ? value : null;
}

function suffixOf(file: Blob): string {
  return /(\.[A-Za-z0-9][\w+-]{0,15}){1,2}$/.exec((file as File).name ?? '')?.[0] ?? '';
}

/** Web Crypto cannot hash a stream, so each piece is hashed together with the digest before it. */
async function digest(content: Blob): Promise<string> {
  let hash = new ArrayBuffer(0);
  for (let start = 0; start < content.size; start += HASHED_AT_ONCE) {
    hash = await crypto.subtle.digest('SHA-256', await new Blob([hash, content.slice(start, start + HASHED_AT_ONCE)]).arrayBuffer());
  }
  return Array.from(new Uint8Array(hash), byte => byte.toString(16).padStart(2, '0')).join('');
}
