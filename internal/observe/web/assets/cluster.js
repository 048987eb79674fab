// Derives what the views need from a state of the API: shards, slot owners and names.

import {slotCount} from './keyslot.js';

const paletteSize = 8; // --shard-0 to --shard-7 in theme.css

// With more owners than this, colors cannot identify them. Two quiet tones alternate instead, so that failures stand out.
export const mostColoredOwners = 2 * paletteSize;

let colors = new Map(); // by node ID

export const countSlots = ranges => ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);

export const isDown = node => Boolean(node.failed || node.unserved);

// isStandby is false for a primary, also outside the active region.
export const isStandby = node => Boolean(node.standby) && node.role === 'replica';

// isLagging uses the limit of the finding standby-lagging.
export const isLagging = node => node.replication?.lag_seconds > 10;

// downNote follows the name of a primary whose slots are not served.
export const downNote = node => node.failed ? ' (failed)' : node.unserved ? ' (not serving)' : '';

// condition returns the level and the word for a node's state.
export function condition(node) {
  if (node.failed) return {level: isStandby(node) ? 'warning' : 'bad', text: node.state === 'stale' ? 'Failed, stale' : 'Failed'};
  if (node.unserved) return {level: 'bad', text: 'Not serving'};
  switch (node.state) {
    case 'ok': return node.onlyCopy ? {level: 'warning', text: 'Only copy'} : {level: 'ok', text: 'OK'};
    case 'stale': return {level: 'warning', text: 'Stale'};
    case 'denied': return {level: 'warning', text: 'Denied'};
    case 'connecting': return {level: 'unknown', text: 'Connecting'};
    default: return {level: 'unknown', text: node.state};
  }
}

// severity is 2 for a node that is down, 1 for one that needs attention, and otherwise 0.
function severity(node) {
  if (isDown(node)) return isStandby(node) ? 1 : 2;
  const outOfSync = node.role === 'replica' && !node.standby && node.durability?.mode === 'sync' && !node.durability.in_sync;
  const troubled = condition(node).level === 'warning' || node.replication?.link_up === false || outOfSync || isLagging(node) || !node.spare && node.durability?.waiting_for;
  return troubled ? 1 : 0;
}

// A node that refuses the viewer still counts, because that is no fault of the cluster.
const hasCurrentCopy = node => !node.failed && node.state !== 'stale' && node.replication?.link_up !== false;

// assignLabels gives each node a short label: its name, or its address too if another node has the same name.
function assignLabels(nodes) {
  const uses = new Map();
  for (const {name} of nodes) uses.set(name, (uses.get(name) ?? 0) + 1);
  for (const node of nodes) {
    node.uniqueName = uses.get(node.name) === 1 ? node.name : undefined;
    node.label = node.uniqueName || labelOf(node);
  }
}

function groupShards(nodes) {
  const shards = new Map();
  for (const node of nodes) {
    const id = node.primary || node.id;
    if (!shards.has(id)) shards.set(id, {id, primary: null, nodes: [], slots: 0, severity: 0, color: null});
    const shard = shards.get(id);
    if (node.id === id) shard.primary = node;
    shard.nodes.push(node);
    shard.slots += countSlots(node.slots);
  }
  for (const shard of shards.values()) {
    const copies = shard.nodes.filter(hasCurrentCopy);
    if (shard.slots > 0 && copies.length === 1) copies[0].onlyCopy = true;
    shard.severity = Math.max(...shard.nodes.map(severity));
  }
  return [...shards.values()];
}

// A shard keeps its color through failovers and migrations, although they change its primary and its position.
function assignColors(shards) {
  const owners = shards.filter(shard => shard.slots > 0);
  if (owners.length > mostColoredOwners) {
    owners.forEach((shard, i) => shard.color = i % 2 ? 'odd' : 'even');
    return;
  }
  const uses = new Array(paletteSize).fill(0);
  const mostUses = Math.ceil(owners.length / paletteSize);
  for (const shard of owners) {
    const color = colors.get(shard.id);
    if (uses[color] < mostUses) uses[shard.color = color]++;
  }
  for (const shard of owners) {
    if (shard.color === null) uses[shard.color = uses.indexOf(Math.min(...uses))]++;
  }
  colors = new Map(owners.flatMap(shard => shard.nodes.map(node => [node.id, shard.color])));
}

export function describeCluster(state) {
  const nodes = new Map(state.nodes.map(node => [node.id, node]));
  assignLabels(state.nodes);
  const shards = groupShards(state.nodes);
  assignColors(shards);
  const owners = new Int16Array(slotCount).fill(-1); // indexes of shards
  shards.forEach((shard, index) => {
    for (const [first, last] of shard.primary?.slots ?? []) owners.fill(index, first, last + 1);
  });
  return {
    state, shards, owners,
    known: state.health.status !== 'unknown', // If not, a slot without an owner may still be served.
    shardOf: slot => shards[owners[slot]],
    migrationOf: slot => state.migrations.find(({slots}) => slots.some(([first, last]) => first <= slot && slot <= last)),
    nameOf: id => labelOf(nodes.get(id)) || id.slice(0, 8) || 'an unknown node',
  };
}

// labelOf is the address of a node, and its name if it has one.
function labelOf(node) {
  return node?.name ? `${node.address} (${node.name})` : node?.address;
}

// noCluster clears the views.
export const noCluster = describeCluster({
  time: 0, interval_ms: 1000, self: '', health: {status: 'unknown', text: '', covered_slots: 0},
  voters: {state: 'off', wanted: 0, ids: [], reachable: 0, quorum: 0, text: []}, critical: [],
  autopilot: {state: 'off', shards: 0, replicas: 0, text: []},
  problems: [], notes: [], nodes: [], migrations: [], slow_log: [], events: [], history: [],
});
