// bee-queue through the proxy. It loads its scripts once, and does not recover from NOSCRIPT. See proxy_test.go for the protocol.
const assert = require('node:assert/strict');
const readline = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const Queue = require('bee-queue');

function fail(error) {
  console.error(error);
  process.exit(1);
}

// A failover may close a connection, but must cause no error reply.
const report = (error) => (error.name === 'ReplyError' ? fail(error) : console.error(error.message));
const open = (name, url) => new Queue(name, { redis: { url }, storeJobs: false }).on('error', report).ready();
const double = async (job) => 2 * job.data.number;

const stored = new Map();
let ended = false;

async function produce(backlog) {
  for (let number = 0; !ended; number++) {
    try {
      stored.set((await backlog.createJob({ number }).save()).id, number);
      console.log('stored');
    } catch (error) {
      report(error);
    }
    await sleep(400);
  }
}

// work starts a worker, and returns its results by job ID.
function work(queue) {
  const results = new Map();
  queue.on('succeeded', (job, result) => results.set(job.id, result)).process(double);
  return results;
}

async function round(live, results) {
  const batch = [1, 2].map((number) => live.createJob({ number }));
  assert.deepEqual(await live.saveAll(batch), new Map()); // a pipeline of EVALSHA
  for (const job of [...batch, await live.createJob({ number: 3 }).save()]) {
    while (!results.has(job.id)) await sleep(10);
    assert.equal(results.get(job.id), 2 * job.data.number);
    assert.equal((await live.getJob(job.id)).status, 'succeeded');
  }
  await live.checkStalledJobs();
  console.log('round');
}

async function main(url, otherUrl) {
  const live = await open('live', url);
  const backlog = await open('backlog', url);
  const results = work(await open('live', otherUrl)); // it finds the scripts with SCRIPT EXISTS, and never sends them
  const event = new Promise((resolve) => live.once('job succeeded', (_, result) => resolve(result)));
  await round(live, results);
  assert.equal(await event, 2);

  const producer = produce(backlog);
  for await (const _ of readline.createInterface({ input: process.stdin })) await round(live, results);
  ended = true;
  await producer;

  const late = work(backlog);
  for (const [id, number] of stored) {
    assert.ok(await backlog.getJob(id), `job ${id} is lost`);
    while (!late.has(id)) await sleep(10);
    assert.equal(late.get(id), 2 * number);
  }
}

main(...process.argv.slice(2)).then(() => process.exit(0), fail);
