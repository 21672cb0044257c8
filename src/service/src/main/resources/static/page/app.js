// The entry point: routes the URL to a view and renders the navigation.

import { get, logIn, logOut } from './api.js';
import { isDashboard } from './dashboard.js';
import { h, render } from './dom.js';
import * as add from './add.js';
import * as home from './home.js';
import * as job from './job.js';
import * as jobs from './jobs.js';
import { updates } from './updates.js';
import * as login from './login.js';
import * as machine from './machine.js';
import { network } from './network.js';
import * as outcomes from './outcomes.js';
import { problem, tick } from './parts.js';
import * as queues from './queues.js';
import * as rewards from './rewards.js';
import { current, link } from './router.js';
import * as schedules from './schedules.js';
import * as submit from './submit.js';

/** Views by the first path segment. Detail views, in the second map, take an id as the second segment. */
const VIEWS = new Map(Object.entries({ jobs, queues, schedules, new: submit, outcomes, rewards, add }));
const VIEWS_OF_ONE = new Map(Object.entries({ jobs: job, machines: machine }));
const PAGES = [
  ['', 'Machines'],
  ['jobs', 'Jobs'],
  ['queues', 'Queues'],
  ['schedules', 'Schedules'],
  ['outcomes', 'Outcomes'],
  ['rewards', 'Rewards'],
];
const LOGIN = '#login=';
/** The page for an address without a route. An application usually has one machine, so its jobs are of more interest. */
const FIRST_PAGE = link(isDashboard ? 'jobs' : '');

const main = document.getElementById('main');
let session = { rights: [] };
let leaving = new AbortController();
let isStarted = false;
let isAsking = false;

const may = right => session.rights.includes(right);

async function route() {
  if (location.hash.startsWith(LOGIN)) {
    const code = location.hash.slice(LOGIN.length);
    history.replaceState(null, '', FIRST_PAGE);
    await enter(code);
    return;
  }
  if (isAsking) {
    return;
  }
  if (!location.hash) {
    history.replaceState(history.state, '', FIRST_PAGE);
  }
  const { path, parameters } = current();
  const [name = '', id] = path;
  const view = (id ? VIEWS_OF_ONE : VIEWS).get(name) ?? home;
  const isReturn = Boolean(history.state?.scroll);
  const scroll = history.state?.scroll ?? 0;
  leaving.abort();
  leaving = new AbortController();
  const { signal } = leaving;
  const element = h('div', { class: 'view' });
  main.replaceChildren(element);
  drawNavigation(name);
  try {
    await view.show({ element, id, parameters, signal, isReturn, may });
  } catch (failure) {
    if (failure.name !== 'AbortError') {
      render(element, problem(failure));
    }
  }
  if (signal.aborted) {
    return;
  }
  const title = element.querySelector('h1');
  document.title = title && name ? `${title.textContent} – Grapevine` : 'Grapevine';
  if (isStarted) {
    title?.focus({ preventScroll: true });
  }
  isStarted = true;
  scrollTo(0, scroll);
}

function drawNavigation(name) {
  const page = { machines: '', add: '' }[name] ?? name;
  render(
    document.getElementById('nav'),
    PAGES.map(([path, text]) => h('a', { href: link(path), 'data-key': path, 'aria-current': path === page && 'page' }, text)),
  );
}

/** Logs in with a login link's code or an API key, then shows the view for the current URL. */
async function enter(secret) {
  try {
    await logIn(secret);
    session = await get('session');
    begin();
  } catch (failure) {
    askForKey(failure.message);
  }
}

function askForKey(failure) {
  isAsking = true;
  leaving.abort();
  leaving = new AbortController();
  login.show(main, failure, enter);
}

function begin() {
  isAsking = false;
  // If the API is open, there is no session to log out of.
  document.getElementById('logout').hidden = session.name === 'everyone';
  network.start();
  updates.start();
  route();
}

async function start() {
  history.scrollRestoration = 'manual';
  // Several requests may fail with 401. Show the login form only once, so that a partly typed key is not lost.
  addEventListener('unauthorized', () => isAsking || askForKey());
  let timer = 0;
  addEventListener(
    'scroll',
    () => {
      clearTimeout(timer);
      timer = setTimeout(() => history.replaceState({ scroll: Math.round(scrollY) }, ''), 150);
    },
    { passive: true },
  );
  updates.addEventListener('offline', () => (document.getElementById('offline').hidden = false));
  updates.addEventListener('online', () => (document.getElementById('offline').hidden = true));
  document.getElementById('logout').onclick = async () => {
    await logOut();
    location.reload();
  };
  setInterval(() => updates.isOnline && tick(), 1000);
  addEventListener('hashchange', route);
  if (location.hash.startsWith(LOGIN)) {
    route();
    return;
  }
  try {
    session = await get('session');
    begin();
  } catch (failure) {
    if (failure.status !== 401) {
      render(main, problem(failure));
    }
  }
}

start();
