// Calls of the REST interface that all clients use. Addresses are relative, so that the web UI works below any path.

const ROOT = 'api/v1/';

// Only this origin reads the storage. A cookie would go to every port of the host, and so to other users' servers.
// With SQLite the token ends with the peer, so it is of no use to a program that takes the port afterwards. No key is ever stored.
const TOKEN = 'grapevine-token:' + new URL(ROOT, document.baseURI).pathname;

/** Exchanges the code of a link, or a key, for the token of all further calls. */
export async function logIn(secret) {
  const { token } = await call('POST', 'session/tokens', { headers: { Authorization: 'Bearer ' + encodeURI(secret) } });
  localStorage.setItem(TOKEN, token);
}

export async function logOut() {
  await call('DELETE', 'session/tokens').catch(() => {});
  localStorage.removeItem(TOKEN);
}

function authorization() {
  const token = localStorage.getItem(TOKEN);
  return token && { Authorization: 'Bearer ' + token };
}

/** The address of a resource for a link or a player. It is null after a login, because they cannot send its token. */
export const plainLink = path => (authorization() ? null : address(path));

/** An answer that is a problem (RFC 9457), or no answer at all, which has the status 0. */
class Problem extends Error {
  constructor(status, body) {
    super(body.detail || body.title || `The peer answers with status ${status}.`);
    this.status = status;
    this.type = body.type ?? '';
    this.errors = body.errors ?? [];
  }
}

/** How far the clock of the peer is ahead of this one, in milliseconds. */
let clockLead = 0;

/** The time at the peer, so that its times and the web UI's agree. */
export function now() {
  return Date.now() + clockLead;
}

/** The address of a resource; absent and empty parameters are left out. */
export function address(path, parameters = {}) {
  const query = new URLSearchParams(
    Object.entries(parameters).filter(([, value]) => value !== undefined && value !== null && value !== ''),
  );
  return ROOT + path + (query.size ? '?' + query : '');
}

/** Like fetch, which cannot report how many bytes of a body it has sent. */
const fetchReporting =
  onProgress =>
  (url, { method, headers, body }) =>
    new Promise((resolve, reject) => {
      const request = new XMLHttpRequest();
      request.open(method, url);
      Object.entries(headers).forEach(([name, value]) => request.setRequestHeader(name, value));
      request.upload.onprogress = onProgress;
      request.onload = () =>
        resolve(new Response(request.response || null, { status: request.status, headers: { Date: request.getResponseHeader('Date') } }));
      request.onerror = request.onabort = reject;
      request.send(body);
    });

/** The response to a call that succeeds, with its body unread. */
export async function send(method, path, { parameters, body, headers, signal, onProgress } = {}) {
  let response;
  try {
    response = await (onProgress ? fetchReporting(onProgress) : fetch)(address(path, parameters), {
      method,
      signal,
      body,
      headers: { Accept: 'application/json', ...(body && { 'Content-Type': 'application/json' }), ...authorization(), ...headers },
    });
  } catch (failure) {
    if (failure.name === 'AbortError') {
      throw failure;
    }
    throw new Problem(0, { detail: 'This peer does not answer. Try again when it is back.' });
  }
  const lead = Date.parse(response.headers.get('Date')) - Date.now();
  clockLead = Math.abs(lead) > 2000 ? lead : 0;
  if (!response.ok) {
    if (response.status === 401) {
      dispatchEvent(new Event('unauthorized'));
    }
    throw new Problem(response.status, await response.json().catch(() => ({})));
  }
  return response;
}

export async function call(method, path, options) {
  const response = await send(method, path, options);
  const body = response.status === 204 ? null : await response.json().catch(() => ({}));
  options?.signal?.throwIfAborted();
  return body;
}

/** The OpenAPI contract of this peer, which lies outside the root of the other calls. */
export const getContract = () => get('../../v3/api-docs');

export async function getText(path, signal) {
  return (await getBlob(path, {}, signal)).text();
}

/** The first bytes of a payload or a result as text, with its media type, its whole size, its digest, and the name of a file. */
export async function getBeginning(path, signal, most) {
  // Any string of a result may look like a link, so files are taken only from the peer's own list.
  const read = range => send('GET', path, { signal, headers: { Accept: 'application/vnd.grapevine.files+json, */*', ...range } });
  // Empty content has no range to send.
  const response = await read({ Range: `bytes=0-${most - 1}` }).catch(failure =>
    failure.status === 416 ? read() : Promise.reject(failure),
  );
  const mediaType = response.headers.get('Content-Type');
  const data = await response.arrayBuffer();
  const size = Number(response.headers.get('Content-Range')?.split('/')[1] ?? data.byteLength);
  const name = /filename\*=UTF-8''([^;\s"]+)$/.exec(response.headers.get('Content-Disposition'))?.[1];
  const digest = /[0-9a-f]{64}/.exec(response.headers.get('ETag'))?.[0];
  return { mediaType, size, digest, name: name && decodeURIComponent(name), text: decoderFor(mediaType).decode(data) };
}

/** The decoder for the charset of a media type; UTF-8 if it names none that the browser knows. */
export function decoderFor(mediaType) {
  try {
    return new TextDecoder(/charset="?([\w-]+)/i.exec(mediaType)?.[1]);
  } catch {
    return new TextDecoder();
  }
}

export const get = (path, parameters, signal) => call('GET', path, { parameters, signal });

/**
 * Reads an event stream until it ends, breaks or is aborted, and passes on the name and the data of each event.
 * EventSource cannot send a key. The peer ends lines with LF and writes the data in one line.
 */
export async function follow(path, signal, receive) {
  try {
    const response = await send('GET', path, { signal, headers: { Accept: 'text/event-stream' } });
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
      const events = (rest + piece.value).split('\n\n');
      rest = events.pop();
      for (const event of events) {
        const [, name, data] = /(?:^|\n)event: ([^\n]*)\ndata: ([^\n]*)/.exec(event) ?? [];
        if (name) {
          receive(name, JSON.parse(data));
        }
      }
    }
  } catch {
    // The caller finds out why with its next call.
  }
}

/** All bytes of a resource. Links and pictures cannot send a key. */
export async function getBlob(path, parameters, signal) {
  return (await send('GET', path, { parameters, signal, headers: { Accept: '*/*' } })).blob();
}

/** Text that is the same for no other request. */
export function uniqueKey() {
  return [...crypto.getRandomValues(new Uint8Array(16))].map(byte => byte.toString(16).padStart(2, '0')).join('');
}
