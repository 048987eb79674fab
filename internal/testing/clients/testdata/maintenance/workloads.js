// The workloads of the clients for Node.js. See maintenance_programs_test.go for the protocol.
const { setTimeout: sleep } = require('node:timers/promises');

const PAUSE = 40;
const url = new URL(process.argv[2]);
const prefixes = process.argv.slice(3);

function report(workload, prefix, result, began = performance.now()) {
  const ms = Math.floor(performance.now() - began);
  const [number, text] = result instanceof Error ? [0, `${result.constructor.name}: ${result.message}`] : [result, ''];
  console.log(`${workload} ${prefix} ${number} ${ms} ${text.replaceAll('\n', ' ')}`);
}

/** Reports an event that does not say which of a connection's channels it affects. */
function notice(workload, text) {
  for (const prefix of prefixes) report(workload, prefix, new Error(text));
}

async function send(workload, command) {
  for (let n = 1; ; n++) {
    for (const prefix of prefixes) {
      const began = performance.now();
      report(workload, prefix, await command(prefix, String(n)).catch((err) => err), began);
      await sleep(PAUSE);
    }
  }
}

async function pipeline(client) {
  for (; ; await sleep(2 * PAUSE)) {
    const began = performance.now();
    await Promise.all(prefixes.map(async (prefix) => {
      report('pipeline', prefix, await client.pipeline(`${prefix}pipeline`).catch((err) => err), began);
    }));
  }
}

async function work(prefix, pop) {
  for (;;) {
    const job = await pop(`${prefix}jobs`).catch((err) => err);
    if (job) report('worker', prefix, job);
    if (job instanceof Error) await sleep(PAUSE);
  }
}

/** Runs all workloads but the subscribers, until standard input ends. */
async function run(client) {
  process.stdin.on('end', () => process.exit(0)).resume();
  for (const prefix of prefixes) work(prefix, await client.newWorker());
  send('counter', (prefix) => client.incr(`${prefix}counter`));
  send('producer', (prefix, n) => client.push(`${prefix}jobs`, n).then(() => n));
  send('publisher', (prefix, n) => client.publish(`${prefix}plain`, n).then(() => n));
  send('spublisher', (prefix, n) => client.spublish(`${prefix}sharded`, n).then(() => n));
  pipeline(client);
}

module.exports = { url, prefixes, report, notice, run };
