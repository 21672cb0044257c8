// What the scraper and crawls add to the web UI; page/features.js describes the members.

import { call } from '../api.js';

export default {
  types: {
    'web-scrape': {
      columns: page => ({ url: page?.url, status: page?.statusCode, title: page?.title ?? '', text: page?.text ?? '' }),
    },
  },
  batchKinds: {
    crawl: {
      title: 'Crawl',
      item: 'page',
      grows: true,
      retryText: crawl => crawl.status !== 'SUCCEEDED' && 'Crawl again',
      retry,
    },
  },
};

/** A crawl that ran to its end lacks only single pages. Any other begins again, since it has not found all its pages. */
function retry(crawl, { inputs, mediaType, failed, options }) {
  const [, depth, maxPages, scope] = /depth=(\d+);\s*pages=(\d+);\s*scope=(\w+)/.exec(mediaType);
  const pages = crawl.status === 'SUCCEEDED'
    ? { urls: failed.map(({ url }) => url), depth: 0 }
    : { urls: inputs.map(input => JSON.parse(input).url), depth: Number(depth), maxPages: Number(maxPages), scope };
  // A crawl accepts no delivery and no policy, and its predecessors may have been deleted since.
  ['delivery', 'policy', 'after', 'afterAny'].forEach(name => options.delete(name));
  return call('POST', `crawls?${options}`, { body: JSON.stringify({ ...pages, page: { ...JSON.parse(inputs[0]), url: undefined } }) });
}
