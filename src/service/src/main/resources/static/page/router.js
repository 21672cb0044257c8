// Client-side routing. Routes are in the URL fragment, so they can be shared and are never sent to a server.

/** Builds a view's URL, omitting absent and empty parameters. */
export function link(path, parameters = {}) {
  const query = new URLSearchParams(
    Object.entries(parameters).filter(([, value]) => value !== undefined && value !== null && value !== ''),
  );
  return '#/' + path + (query.size ? '?' + query : '');
}

/** Returns the current route's path segments and query parameters. */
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

/** Navigates without adding an entry to the browser's history. */
export function replace(path, parameters) {
  history.replaceState(history.state, '', link(path, parameters));
  dispatchEvent(new HashChangeEvent('hashchange'));
}
