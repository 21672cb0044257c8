// Addresses of the web UI. They are in the fragment, so that they can be shared, and reach no server.

/** The address of a view; absent and empty parameters are left out. */
export function link(path, parameters = {}) {
  const query = new URLSearchParams(
    Object.entries(parameters).filter(([, value]) => value !== undefined && value !== null && value !== ''),
  );
  return '#/' + path + (query.size ? '?' + query : '');
}

/** The path in parts, and the parameters. */
export function current() {
  const [path, query] = location.hash.replace(/^#\/?/, '').split('?', 2);
  return { path: path.split('/').filter(Boolean).map(decoded), parameters: Object.fromEntries(new URLSearchParams(query)) };
}

function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** Changes the address without a new entry in the browser's history. */
export function replace(path, parameters) {
  history.replaceState(history.state, '', link(path, parameters));
  dispatchEvent(new HashChangeEvent('hashchange'));
}
