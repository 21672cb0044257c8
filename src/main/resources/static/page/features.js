// The parts that features add to the page. The page itself knows no feature and no work type.
//
// A feature has a module index.js, whose default export may have these members:
//
//   views     views by the first part of their address, each with a function show
//   pages     entries of the navigation, as [address, text]
//   actions   a function of `may` that returns buttons for the first page and the form of a new job
//   types     by the name of a work type, an object that may have:
//     showForm(view, earlier)   replaces the form for a new job
//     name(beginning)           the name of a job, from the first bytes of its payload
//     statuses                  other keys of STATUS_TEXT for some statuses
//     panel(id, signal, may)    replaces the stored result; returns {element, update(job)}
//     input(payload)            replaces the view of the payload
//     advice(job)               a note below the summary of a job
//     right                     the right that a new job needs, if that is not "submit"
//     requireRepeatable(payload)   throws if the page cannot submit an equal job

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

/** The buttons of all features. */
export const featureActions = may => features.map(one => one.actions?.(may));
