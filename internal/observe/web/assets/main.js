// Switches between the login form and the dashboard, and passes each new state to the views.

import {forgetToken, hasToken, logOut, readSession, readState} from './api.js';
import {showCharts} from './charts.js';
import {describeCluster, noCluster} from './cluster.js';
import {byId, render} from './dom.js';
import {duration, sentence, zoneOffset} from './format.js';
import {showHealth, statusOf} from './health.js';
import {showIndexes} from './indexes.js';
import {hideLogin, offerAnonymous, showLogin} from './login.js';
import {showMemory} from './memory.js';
import {showMigrations} from './migrations.js';
import {poll} from './poll.js';
import {showProblems} from './problems.js';
import {showShards} from './shards.js';
import {resetSlotMap, showSlotMap} from './slotmap.js';
import {showSlowLog} from './slowlog.js';
import {showTenants} from './tenants.js';
import {showTimeline} from './timeline.js';

const interval = 1000;
const views = [
  showHealth, showProblems, showCharts, showSlotMap, showMigrations, showTimeline, showShards, showTenants, showMemory, showIndexes, showSlowLog,
];

let stopPolling = null;
let shown = noCluster;
let lastReply = 0;

function show(cluster) {
  shown = cluster;
  byId('dashboard').hidden = cluster === noCluster;
  byId('loading').hidden = true;
  render(byId('self'), cluster.state.self && `served by ${cluster.nameOf(cluster.state.self)}`);
  render(byId('zone'), cluster !== noCluster && `Times in UTC${zoneOffset(cluster.state.time)}`);
  views.forEach(view => view(cluster));
}

// showConnection marks the view as stale after an error, and as current for null.
function showConnection(error) {
  const hasView = shown !== noCluster;
  byId('connection').hidden = !error;
  byId('dashboard').classList.toggle('stale', Boolean(error));
  render(byId('connection-error'), error && sentence(error.message));
  render(byId('connection-age'), error && (hasView ? `This view is stale: it is ${duration(Date.now() - lastReply)} old. Retrying…` : 'Retrying…'));
  const title = hasView ? `${error ? 'Stale' : statusOf(shown.state).word} · clusternode` : 'clusternode';
  if (document.title !== title) document.title = title;
}

// reset stops all polling, and removes everything that the previous user could see.
function reset(session) {
  stopPolling?.();
  hideLogin();
  byId('filter').value = '';
  show(noCluster);
  resetSlotMap();
  showConnection(null);
  render(byId('user'), session && !session.anonymous && session.user);
  byId('log-in').hidden = !session?.anonymous;
  byId('log-out').hidden = !session || session.anonymous;
}

function openDashboard(session) {
  reset(session);
  byId('loading').hidden = false;
  let etag = null;
  stopPolling = poll(() => readState(etag), reply => {
    lastReply = Date.now();
    if (reply) {
      etag = reply.etag;
      show(describeCluster(reply.data));
    }
    showConnection(null);
    // The server starts to poll the nodes for the first viewer, and their replies follow shortly.
    const starting = shown.state.history.length < 2 && shown.state.nodes.some(node => node.state === 'connecting');
    return starting ? interval / 4 : interval;
  }, error => {
    if (error.status === 401) openLogin(session.anonymous ? 'The cluster now requires a login.' : 'The session has ended. Log in again.');
    else showConnection(error);
    return interval;
  });
}

function openLogin(message) {
  forgetToken();
  reset(null);
  showLogin(message, openDashboard);
  stopPolling = whenSessionKnown(session => session && offerAnonymous(session));
}

// whenSessionKnown retries until the server says who the viewer is, or that a login is required.
function whenSessionKnown(done) {
  const stop = poll(readSession, session => {
    stop();
    showConnection(null);
    done(session);
  }, error => {
    showConnection(error);
    return interval;
  });
  return stop;
}

function start() {
  stopPolling = whenSessionKnown(session => {
    if (session) {
      openDashboard(session);
    } else if (hasToken()) { // It has expired, but the node may need no login.
      forgetToken();
      start();
    } else {
      reset(null);
      showLogin('', openDashboard);
    }
  });
}

byId('log-in').addEventListener('click', () => openLogin(''));
byId('log-out').addEventListener('click', () => {
  logOut();
  reset(null);
  start();
});
start();
