// A Swagger UI plugin for the OpenAPI document of the work types. SwaggerUiConfiguration appends it to the page's script.

/** The work types document requires an API key, so the plugin fetches it again after the user clicks Authorize. */
window.workTypesPlugin = system => {
  const isWorkTypes = url => new URL(url, location.href).href === new URL('../v3/api-docs/work-types', location.href).href;

  /** A placeholder document, because Swagger UI shows no Authorize button without one. */
  const standIn = description => ({
    openapi: '3.1.0',
    info: { title: 'Work types', version: '1', description },
    paths: {},
    components: { securitySchemes: { key: { type: 'http', scheme: 'bearer' } } },
  });

  let latest = 0;
  async function load(url) {
    const number = ++latest;
    const key = system.authSelectors.authorized()?.getIn(['key', 'value']);
    const answer = await fetch(url, { headers: key ? { Authorization: `Bearer ${key}` } : {} }).catch(() => null);
    const advice = [401, 403].includes(answer?.status)
      ? 'To see the work types, press Authorize, and enter a key with read access.'
      : 'The work types could not be loaded. Check that the peer is running, and reload this page.';
    const text = answer?.ok ? await answer.text() : JSON.stringify(standIn(advice));
    if (number === latest && isWorkTypes(system.specSelectors.url())) {
      system.specActions.updateLoadingStatus('success');
      system.specActions.updateSpec(text);
    }
  }

  const download = usual => url => (url && isWorkTypes(url) ? void load(url) : usual(url));
  const reloading = usual => payload => {
    usual(payload);
    if (isWorkTypes(system.specSelectors.url())) {
      load(system.specSelectors.url());
    }
  };
  // Keep the API key when the user switches documents, since both belong to this peer.
  const restoreAuthorization = () => () => {};

  /** Returns a field's initial value. A list of files starts with one file input. */
  const blank = field => field.default ?? (field.items ? (field.items.format === 'binary' ? [''] : []) : '');

  /** Copies a schema without the members that are optional and have no default. */
  const essential = ({ properties, items, anyOf, additionalProperties, ...rest }) => {
    const kept = Object.entries(properties ?? {}).filter(([name, member]) => rest.required?.includes(name) || member.default !== undefined);
    return {
      ...rest,
      ...(properties && { properties: Object.fromEntries(kept.map(([name, member]) => [name, essential(member)])) }),
      ...(items && { items: essential(items) }),
      ...(anyOf && { anyOf: anyOf.map(essential) }),
    };
  };

  /** Swagger UI would fill a request with samples such as "string" and 0, which would replace the handler's defaults. */
  const sparing = usual => (source, mediaType, options, example) => {
    if (!source || !options?.includeWriteOnly || example !== undefined || !isWorkTypes(system.specSelectors.url())) {
      return usual(source, mediaType, options, example);
    }
    const schema = source.toJS?.() ?? source;
    if (!mediaType) {
      return blank(schema);
    }
    if (mediaType !== 'multipart/form-data') {
      return usual(essential(schema), mediaType, options, example);
    }
    const fields = Object.entries(schema.properties ?? {});
    return JSON.stringify(Object.fromEntries(fields.map(([name, field]) => [name, blank(field)])));
  };

  /**
   * Swagger UI parses a single-element string array as JSON, and would send an object's members as separate fields. Appending an empty
   * element prevents that, and fixRequest removes it again.
   */
  const keepingLists = usual => request => {
    if (request.requestContentType === 'multipart/form-data' && isWorkTypes(system.specSelectors.url())) {
      for (const [name, value] of Object.entries(request.requestBody ?? {})) {
        if (Array.isArray(value)) {
          request.requestBody[name] = [...value.filter(it => it !== ''), ''];
        }
      }
    }
    return usual(request);
  };

  return {
    afterLoad() {
      this.fn.execute = keepingLists(this.fn.execute);
      this.fn.getSampleSchema = sparing(this.fn.getSampleSchema);
    },
    statePlugins: {
      spec: { wrapActions: { download } },
      auth: { wrapActions: { authorize: reloading, logout: reloading, restoreAuthorization } },
    },
  };
};

window.fixRequest = request => {
  // Send the file name with a raw body, because many programs infer the format from it.
  if (request.body instanceof File) {
    const name = encodeURIComponent(request.body.name).replace(/['()*]/g, it => `%${it.charCodeAt(0).toString(16)}`);
    request.headers['Content-Disposition'] = `attachment; filename*=UTF-8''${name}`;
  }
  // Drop empty fields. Swagger UI sends them as empty strings, which would override their defaults.
  if (request.body instanceof FormData) {
    const filled = [...request.body].filter(([, value]) => value !== '');
    for (const name of new Set(request.body.keys())) {
      request.body.delete(name);
    }
    for (const [name, value] of filled) {
      request.body.append(name, value);
    }
  }
  return request;
};
