// Failures, elections and migrations, with their causes.

import {byId, h, icon, render} from './dom.js';
import {moment} from './format.js';
import {pager} from './pager.js';

const kinds = {
  'failure': {level: 'bad', shape: 'bad', label: 'Failure'},
  'recovery': {level: 'ok', shape: 'ok', label: 'Recovery'},
  'election': {level: 'info', shape: 'promote', label: 'Election'},
  'replica-migration': {level: 'info', shape: 'move', label: 'Replica migration'},
  'slot-migration': {level: 'info', shape: 'move', label: 'Slot migration'},
  'autopilot': {level: 'info', shape: 'info', label: 'Autopilot'},
};

const pages = pager('timeline-pager', 50, 'events', () => {
  draw();
  byId('timeline').parentElement.scrollTop = 0;
});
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
      h('div', {class: 'heading'}, h('strong', null, event.times > 1 ? `${label}, ${event.times} times` : label), h('time', {class: 'muted'}, moment(event.time, state.time))),
      h('p', null, event.text),
      event.cause && h('p', {class: 'muted cause'}, event.cause)));
}

function draw() {
  render(byId('timeline'), pages.select(foldSteps(state.events)).map(entry),
    state.events.length === 0 && h('li', {class: 'empty'}, 'No failures, elections or migrations to show.'));
}

export function showTimeline(cluster) {
  state = cluster.state;
  draw();
}
