// Failures, elections and migrations with their causes, and the changes that clients have made.

import {byId, h, icon, render} from './dom.js';
import {preciseTimestamp} from './format.js';
import {pager} from './pager.js';

const kinds = {
  'failure': {level: 'bad', shape: 'bad', label: 'Failure'},
  'recovery': {level: 'ok', shape: 'ok', label: 'Recovery'},
  'election': {level: 'info', shape: 'promote', label: 'Election'},
  'replica-migration': {level: 'info', shape: 'move', label: 'Replica migration'},
  'slot-migration': {level: 'info', shape: 'move', label: 'Slot migration'},
  'autopilot': {level: 'info', shape: 'info', label: 'Autopilot'},
  'flush': {level: 'warning', shape: 'warning', label: 'Flush'},
  'restore': {level: 'warning', shape: 'promote', label: 'Restore'},
  'user': {level: 'unknown', shape: 'info', label: 'User'},
  'tenant': {level: 'unknown', shape: 'info', label: 'Tenant'},
  'index': {level: 'unknown', shape: 'info', label: 'Index'},
  'function': {level: 'unknown', shape: 'info', label: 'Function'},
  'setting': {level: 'unknown', shape: 'info', label: 'Setting'},
};

// Only a change has a client.
const filters = {
  all: {accepts: () => true, empty: 'No events to show.'},
  cluster: {accepts: event => !event.client, empty: 'No failures, elections or migrations to show.'},
  changes: {accepts: event => event.client, empty: 'No flushes, restores or other changes to show.'},
};

const pages = pager('timeline-pager', 50, 'events', drawFromTop);
let state;

// foldSteps merges adjacent equal steps of the autopilot, such as the batches of a migration, into the newest one.
function foldSteps(events) {
  const folded = [];
  for (const event of events) {
    const last = folded.at(-1);
    if (event.kind === 'autopilot' && last?.text === event.text && last.cause === event.cause) last.times++;
    else folded.push({...event, times: 1});
  }
  return folded;
}

function entry(event) {
  const {level, shape, label} = kinds[event.kind] ?? {level: 'unknown', shape: 'info', label: event.kind};
  return h('li', {key: `${event.time} ${event.kind} ${event.node}`, 'data-kind': event.kind},
    h('span', {class: `emblem ${level}`}, icon(shape)),
    h('div', null,
      h('div', {class: 'heading'}, h('strong', null, event.times > 1 ? `${label}, ${event.times} times` : label), h('time', {class: 'muted'}, preciseTimestamp(event.time))),
      h('p', null, event.text),
      event.cause && h('p', {class: 'muted cause'}, event.cause)));
}

function draw() {
  const filter = filters[byId('timeline-filter').querySelector(':checked').value];
  const events = state.events.filter(filter.accepts);
  byId('timeline-hidden').hidden = !state.changes_hidden;
  render(byId('timeline'), pages.select(foldSteps(events)).map(entry), events.length === 0 && h('li', {class: 'empty'}, filter.empty));
}

function drawFromTop() {
  draw();
  byId('timeline').parentElement.scrollTop = 0;
}

export function showTimeline(cluster) {
  state = cluster.state;
  draw();
}

byId('timeline-filter').addEventListener('change', () => {
  pages.rewind();
  drawFromTop();
});
