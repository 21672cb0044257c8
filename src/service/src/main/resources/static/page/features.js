// The parts that features add to the page. The page itself knows no feature and no work type.
//
// A feature has a module index.js, whose default export may have these members:
//
//   views     views by the first part of their address, each with a function show
//   viewsOfOne   the same for addresses that have an id as their second part
//   pages     entries of the navigation, as [address, text] or [address, text, {right, types}]; the second kind is shown
//             only if the client has the right, and a machine offers one of the work types
//   isDashboard         whether the peer runs inside an application, whose remote workers join by a setting
//   showLatest(view)    fills the element of the view with a short list for the first page
//   machineNote(view)   resolves to a function that returns a line for the card of a machine
//   types     by the name of a work type, an object that may have:
//     hasNoForm                 whether the page offers no form for a new job
//     isInLatest(job, may)      whether showLatest covers this job or batch, so that the other lists leave it out
//     name(beginning)           the name of a job or a share, from the first bytes of its payload
//     statusText(job)           replaces the word for the status of a job or batch, unless it is undefined
//     panel(view)               replaces the stored result, and folds the history away; returns {element, update(job)}
//     input(payload)            replaces the view of the payload
//     advice(job)               a note below the summary of a job
//     right                     the right that a new job needs, if that is not "submit"
//     requireRepeatable(payload)   throws if the page cannot submit an equal job
//     example(example)          adapts the example payload for the form
//     livePayload(payload)      adapts the payload of a live job; the form then suggests to run it live
//     isDerived(requirement)    whether the peer adds this requirement from the payload
//     fallbackName(job)         the name of a job whose payload is not known
//     redirect(job, view)       may resolve to the address of a view that replaces that of a job or batch
//     columns(result)           the columns of a result in the table of a batch
//   batchKinds   by the kind of a batch, an object that may have:
//     title, item               what the batch and one of its items are called
//     grows                     whether it finds further items while it runs
//     retryText(batch)          the text of the button that repeats it
//     retry(batch, {inputs, mediaType, failed, options})   submits what is missing, and returns the new batch
//   answerText(value), thoughtText(value)   the prose in a JSON result or in a piece of a stream, and what precedes it

export const features = [];

/** Loads the modules of the features that are on. The page works without one that fails to load. */
export async function loadFeatures() {
  const names = await fetch('page/features.json').then(answer => answer.json()).catch(() => []);
  const modules = await Promise.allSettled(Array.from(names, name => import(`./${name}/index.js`)));
  for (const loaded of modules) {
    if (loaded.status === 'fulfilled') {
      features.push(loaded.value.default);
    } else {
      console.error(loaded.reason);
    }
  }
}

/** What a feature says about a work type; empty for most types. */
export const aboutType = name => features.find(one => Object.hasOwn(one.types ?? {}, name))?.types[name] ?? {};

/** What a feature says about the kind of a batch; empty for an ordinary one. */
export const aboutKind = batch => features.find(one => Object.hasOwn(one.batchKinds ?? {}, batch.kind))?.batchKinds[batch.kind] ?? {};

/** Leaves out the jobs or batches that a feature lists on the first page itself. */
export const withoutFeatured = (jobs, may) => jobs.filter(job => !aboutType(job.type).isInLatest?.(job, may));

/** The prose that a feature finds in a JSON value; empty if none does. */
export const answerText = value => features.map(one => one.answerText?.(value)).find(Boolean) ?? '';

/** The text to show until there is an answer; empty if no feature finds any. */
export const thoughtText = value => features.map(one => one.thoughtText?.(value)).find(Boolean) ?? '';
