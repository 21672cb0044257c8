// A client for the public REST API. URLs are relative, so that the web UI works under any context path.

const ROOT = 'api/v1/';

// The token is kept in localStorage, which only this origin can read. A cookie would be sent to every port of the host, including other
// users' servers. With SQLite the token expires when the peer stops, so it is useless to a program that binds the port later. API keys are
// never stored.
const TOKEN = 'grapevine-token:' + new URL(ROOT, document.baseURI).pathname;

/** Exchanges a login link's code, or an API key, for the token that authenticates later requests. */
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

/** Returns a resource's URL for use in a link or media player. Returns null when logged in, because those cannot send the token. */
export const plainLink = path => (authorization() ? null : address(path));

/** An error response (RFC 9457). Status 0 means that no response was received. */
class Problem extends Error {
  constructor(status, body) {
    super(body.detail || body.title || `The peer responded with status ${status}.`);
    this.status = status;
    this.type = body.type ?? '';
    this.errors = body.errors ?? [];
  }
}

/** How far the clock of the peer is ahead of this one, in milliseconds. */
let clockLead = 0;

/** The current time on the peer's clock, so that relative times are correct despite clock skew. */
export function now() {
  return Date.now() + clockLead;
}

/** Builds a resource's URL, omitting absent and empty parameters. */
export function address(path, parameters = {}) {
  const query = new URLSearchParams(
    Object.entries(parameters).filter(([, value]) => value !== undefined && value !== null && value !== ''),
  );
  return ROOT + path + (query.size ? '?' + query : '');
}

/** A replacement for fetch that reports upload progress, which fetch does not support. */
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

/** Sends a request and returns the response with its body unread. Throws a Problem if the request fails. */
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

/** Fetches this peer's OpenAPI document, which is outside the API root. */
export const getContract = () => get('../../v3/api-docs');

export async function getText(path, signal) {
  return (await getBlob(path, {}, signal)).text();
}

/** Fetches the first bytes of a payload or result as text, along with its media type, total size, digest and file name. */
export async function getBeginning(path, signal, most) {
  // Request the peer's list of files, because any string in a result could look like a file link.
  const read = range => send('GET', path, { signal, headers: { Accept: 'application/vnd.grapevine.files+json, */*', ...range } });
  // A range request for empty content fails with 416, so retry without the range.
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
 * Reads server-sent events until the stream ends, fails or is aborted, and calls "receive" with each event's name and data. EventSource is
 * not used because it cannot send an Authorization header. The peer uses LF line endings and single-line data.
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
    // Ignored. The caller's next request reveals the cause.
  }
}

/** Fetches a resource as a blob, because links and images cannot send an Authorization header. */
export async function getBlob(path, parameters, signal) {
  return (await send('GET', path, { parameters, signal, headers: { Accept: '*/*' } })).blob();
}

/** Throws unless a download is complete. A proxy may end a response properly although the peer's response was cut. */
export function requireComplete(isComplete) {
  if (!isComplete) {
    throw new Problem(502, { detail: 'The download was cut short. Try again.' });
  }
}

/**
 * Fetches a payload, a result or one of their files, and checks that it has the expected size. It requests a range, because a plain
 * download would end the file's protection, which a preview must not do.
 */
export async function getStored({ path, size }, signal) {
  const headers = { Accept: '*/*', ...(size > 0 && { Range: 'bytes=0-' }) };
  const blob = await (await send('GET', path, { signal, headers })).blob();
  requireComplete(blob.size === size);
  return blob;
}

/** Returns a random 128-bit value in hex. */
export function uniqueKey() {
  return [...crypto.getRandomValues(new Uint8Array(16))].map(byte => byte.toString(16).padStart(2, '0')).join('');
}
