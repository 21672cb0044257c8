// The page for inviting and removing the network's machines.

import { call, get } from './api.js';
import { isDashboard } from './dashboard.js';
import { h, render } from './dom.js';
import { peerName } from './format.js';
import { every } from './updates.js';
import { remove } from './machine.js';
import { action, age, copyable, heading, machine, problem } from './parts.js';

export async function show({ element, signal, may }) {
  const invitation = h('div');
  const members = h('div', { class: 'members scroll' });
  render(element, heading('Add a machine'));
  element.append(invitation, members);

  const invited = ({ line, singleUse, warning }) => {
    render(
      invitation,
      warning && h('p', { class: 'note warn' }, warning),
      h('p', null, 'Install Grapevine on the new machine, and run this there as a user other than root:'),
      copyable('grapevine work tasks.py --join'),
      h(
        'p',
        { class: 'quiet' },
        'This runs the tasks in that Python file. For the built-in work types, run ',
        h('code', null, 'grapevine serve --join'),
        ' instead.',
      ),
      h('p', null, 'Paste this invitation when prompted:'),
      copyable(line),
      h(
        'p',
        { class: 'quiet' },
        singleUse ? 'Keep it secret. It admits one machine and expires in a day.' : 'Keep it secret: any machine that has it can join.',
      ),
      h(
        'p',
        { class: 'actions' },
        action('Invite another machine', () => render(invitation, offer()), { class: 'button quiet' }),
      ),
    );
  };
  const read = async () => {
    try {
      const { items, pools, privateNetwork } = await get('network/members', {}, signal);
      // A network without a list of members has no administrators.
      const administrators = items.filter(member => member.administrator);
      const isHere = !administrators.length || administrators.some(member => member.self);
      if (!invitation.hasChildNodes()) {
        render(
          invitation,
          isDashboard ? remoteWorker(invitation) : !administrators.length ? firstSteps() : isHere ? offer() : elsewhere(administrators),
        );
      }
      const mayRemove = privateNetwork && isHere && may('admin');
      render(
        members,
        h('h2', null, 'Members'),
        table(items, mayRemove, read),
        pools.length > 0 && [h('h2', null, 'Pools'), poolTable(pools, mayRemove, read)],
      );
    } catch (failure) {
      if (failure.name !== 'AbortError') {
        render(members, problem(failure));
      }
    }
  };
  const offer = () =>
    may('admin')
      ? [
          h('p', null, 'An invitation is one line of text, needed only once. The new machine must be able to reach this one.'),
          workerForm('Invite a worker', invited),
          h('p', null, 'A full member may read and run every job, so invite only machines that you trust.'),
          h(
            'p',
            { class: 'actions' },
            action('Invite a full member', async () => invited(await invite({ member: true })), { class: 'button quiet' }),
          ),
        ]
      : h('p', { class: 'note warn' }, 'Your key does not let you invite machines. Ask for a key with admin rights.');
  every(5000, signal, read);
  await read();
}

function invite(rights) {
  return call('POST', 'network/invitations', { body: JSON.stringify(rights) });
}

/** A form for inviting a worker. Calls "invited" with the new invitation. */
function workerForm(text, invited) {
  const types = h('input', { id: 'invited-types', type: 'text' });
  const pool = h('input', { id: 'invited-pool', type: 'text' });
  const children = h('input', { id: 'invited-children', type: 'checkbox' });
  const field = (label, input, hint) =>
    h(
      'div',
      { class: input.type === 'checkbox' ? 'field check' : 'field' },
      h('label', { for: input.id }, label),
      input,
      h('span', { class: 'hint' }, hint),
    );
  return h(
    'div',
    { 'data-key': 'worker-form' },
    field('Work types', types, 'The worker gets only jobs of these types. Separate them with commas.'),
    field('Pool', pool, 'Optional. If set, any number of workers can use the invitation until you remove the pool.'),
    field(
      'May return children',
      children,
      'Lets the worker split jobs. It can then run these types on your other machines with any payload, and read the results.',
    ),
    h(
      'p',
      { class: 'actions' },
      action(
        text,
        async () => {
          const names = types.value.split(/[\s,]+/).filter(Boolean);
          if (!names.length) {
            throw new Error('Name at least one work type.');
          }
          invited(await invite({ types: names, pool: pool.value.trim() || undefined, children: children.checked }));
        },
        { class: 'button' },
      ),
    ),
  );
}

/** The invitation form in an application's dashboard, whose remote workers join through a setting. */
function remoteWorker(element) {
  const invited = ({ line, singleUse, warning }) => {
    render(
      element,
      warning && h('p', { class: 'note warn' }, warning),
      h(
        'p',
        null,
        'Start the remote worker with this line as its setting ',
        h('code', null, 'grapevine.network.invitation'),
        ', or paste it into ',
        h('code', null, 'grapevine work tasks.py --join'),
        ':',
      ),
      copyable(line),
      h(
        'p',
        { class: 'quiet' },
        singleUse ? 'Keep it secret. It admits one worker and expires in a day.' : 'Keep it secret: any machine that has it can join.',
        ' This application must listen on a fixed port, set in grapevine.network.listen.',
      ),
    );
  };
  return workerForm('Invite a remote worker', invited);
}

function elsewhere(administrators) {
  const names = administrators.map(member => peerName(member.name, member.peerId)).join(' or ');
  return h('p', { class: 'note' }, `Only an administrator can invite and remove machines. Open this page on ${names}.`);
}

/** Instructions for a network that has no member list, and therefore no invitations. */
function firstSteps() {
  return [
    h(
      'p',
      null,
      'This network has no list of members, so it does not use invitations. It is a local demo, an open network, or uses a shared key.',
    ),
    h('p', null, 'To create a private network, stop this peer, and start one with the default settings:'),
    copyable('grapevine serve'),
    h(
      'p',
      null,
      'Then run ',
      h('code', null, 'grapevine invite TYPE'),
      ' in another terminal, and ',
      h('code', null, 'grapevine work tasks.py --join'),
      ' on the new machine.',
    ),
    h(
      'p',
      { class: 'quiet' },
      'If you set grapevine.network.open, start the new machine with it too, and with an address of this one in grapevine.network.bootstrap.',
    ),
  ];
}

function rights({ types, children }) {
  return types.join(', ') + (children ? ' with children' : '');
}

function role({ administrator, types, children, pool }) {
  if (!types) {
    return administrator ? 'administrator' : 'member';
  }
  return `worker for ${rights({ types, children })}${pool ? ' in pool ' + pool : ''}`;
}

function poolTable(pools, mayRemove, changed) {
  return h(
    'table',
    null,
    h(
      'thead',
      null,
      h(
        'tr',
        null,
        ['Pool', 'Work types', ''].map(text => h('th', null, text)),
      ),
    ),
    h(
      'tbody',
      null,
      pools.map(pool =>
        h(
          'tr',
          { 'data-key': pool.peerId },
          h('td', null, pool.name),
          h('td', null, rights(pool)),
          h(
            'td',
            { class: 'end' },
            mayRemove &&
              action(
                'Remove the pool',
                async () => {
                  await remove(pool.peerId, `the pool ${pool.name} with all its machines`);
                  await changed();
                },
                { class: 'link danger' },
              ),
          ),
        ),
      ),
    ),
  );
}

function table(members, mayRemove, changed) {
  return h(
    'table',
    null,
    h(
      'thead',
      null,
      h(
        'tr',
        null,
        ['Machine', 'State', 'Role', 'Last seen', ''].map(text => h('th', null, text)),
      ),
    ),
    h(
      'tbody',
      null,
      members.map(member =>
        h(
          'tr',
          { 'data-key': member.peerId },
          h('td', null, machine(member.peerId, member.name)),
          h('td', null, member.self ? 'this one' : member.connected ? 'connected' : 'not connected'),
          h('td', null, role(member)),
          h('td', null, member.lastSeen && !member.self ? age(member.lastSeen) : ''),
          h(
            'td',
            { class: 'end' },
            !member.self &&
              member.invitedBy &&
              mayRemove &&
              action(
                'Remove',
                async () => {
                  await remove(member.peerId, peerName(member.name, member.peerId));
                  await changed();
                },
                { class: 'link danger' },
              ),
          ),
        ),
      ),
    ),
  );
}
