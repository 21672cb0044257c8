// DOM helpers. Most displayed content is untrusted, so text is always inserted as text nodes and link targets are validated. The content
// security policy also forbids parsing HTML from strings.

/** Creates an element. Properties that start with "on" are event handlers. Undefined, false and null properties are skipped. */
export function h(name, properties, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(properties ?? {})) {
    if (value === undefined || value === null || value === false) {
      continue;
    }
    if (key.startsWith('on')) {
      element[key] = value;
    } else if (key === 'style') {
      Object.entries(value).forEach(([property, text]) => element.style.setProperty(property, text));
    } else if (key === 'value') {
      element.value = value;
    } else if ((key === 'href' || key === 'src') && !isSafe(value)) {
      element.title = value;
    } else {
      element.setAttribute(key, value === true ? '' : value);
    }
  }
  element.append(...children.flat(Infinity).filter(child => child !== null && child !== undefined && child !== false));
  return element;
}

/** Whether a URL is relative, or uses http or https. */
function isSafe(address) {
  try {
    return ['http:', 'https:'].includes(new URL(address, document.baseURI).protocol);
  } catch {
    return false;
  }
}

/**
 * Updates an element's children in place. Matching nodes are reused, which preserves focus, text selection and expanded <details>.
 */
export function render(parent, ...children) {
  const wanted = h('div', null, children);
  mergeChildren(parent, wanted);
}

function mergeChildren(parent, wanted) {
  const next = [...wanted.childNodes];
  next.forEach((node, place) => {
    const present = parent.childNodes[place];
    if (!present) {
      parent.append(node);
    } else if (isSameKind(present, node)) {
      merge(present, node);
    } else if (present.nextSibling && isSameKind(present.nextSibling, node)) {
      present.remove();
      merge(parent.childNodes[place], node);
    } else {
      parent.insertBefore(node, present);
    }
  });
  while (parent.childNodes.length > next.length) {
    parent.lastChild.remove();
  }
}

function isSameKind(one, other) {
  return one.nodeName === other.nodeName && one.dataset?.key === other.dataset?.key;
}

function merge(present, wanted) {
  if (present.nodeType === Node.TEXT_NODE) {
    if (present.data !== wanted.data) {
      present.data = wanted.data;
    }
    return;
  }
  const isFold = present.nodeName === 'DETAILS';
  for (const { name } of [...present.attributes]) {
    if (!wanted.hasAttribute(name) && !(isFold && name === 'open')) {
      present.removeAttribute(name);
    }
  }
  for (const { name, value } of wanted.attributes) {
    if (name === 'style') {
      present.style.cssText = wanted.style.cssText;
    } else if (present.getAttribute(name) !== value && !(isFold && name === 'open')) {
      present.setAttribute(name, value);
    }
  }
  if (wanted.type === 'checkbox') {
    present.checked = wanted.checked;
  }
  present.onclick = wanted.onclick;
  present.onsubmit = wanted.onsubmit;
  present.onchange = wanted.onchange;
  mergeChildren(present, wanted);
}

/** Announces a message to screen readers through a live region. */
export function announce(text) {
  document.getElementById('announcements').textContent = text;
}
