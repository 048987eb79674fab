// BullMQ: plain, delayed, retried, failed and prioritized jobs, and flows. See app_process_test.go for the protocol.
const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');
const { FlowProducer, Queue, QueueEvents, Worker } = require('bullmq');
const { Cluster } = require('ioredis');

const nodes = process.argv.slice(2).map((addr) => addr.split(':')).map(([host, port]) => ({ host, port: Number(port) }));
const clustered = nodes.length > 1;
// Retries during a failover count as redirections. If the ready check of ioredis sees cluster_state:fail, the promise of
// connect() never settles, and a worker that reconnects at that moment waits forever.
const clusterOptions = { maxRedirections: 1000, enableReadyCheck: false, redisOptions: { maxRetriesPerRequest: null } };
const connection = clustered ? new Cluster(nodes, clusterOptions) : nodes[0];
const options = { connection, prefix: '{apps}' };

// Reports whether a failover or a slot migration can explain the error. They never explain a script error.
const unavailable = (error) => clustered && (error.name !== 'ReplyError' || /^(CLUSTERDOWN|LOADING|MOVED)/.test(error.message));

const handlers = {
  echo: (job) => job.data,
  clock: () => Date.now(),
  flaky(job) {
    if (job.attemptsMade < 2) throw new Error('try again');
    return job.attemptsMade;
  },
  async sum(job) {
    await job.updateProgress({ step: 1 });
    return Object.values(await job.getChildrenValues()).reduce((a, b) => a + b);
  },
};

const queue = new Queue('jobs', options);
const flows = new FlowProducer(options);
const events = new QueueEvents('jobs', { ...options, lastEventId: '0' });
const worker = new Worker('jobs', async (job) => handlers[job.name](job), { ...options, concurrency: 4, stalledInterval: 1000 });
const ranked = new Queue('ranked', options);
const manual = new Worker('ranked', null, options);
const components = [worker, manual, events, flows, queue, ranked];
for (const component of components) {
  component.setMaxListeners(0);
  component.on('error', (error) => {
    if (!unavailable(error)) fail(error);
    console.error(error.message);
  });
}

const seen = { completed: 0, failed: 0 };
events.on('completed', () => seen.completed++).on('failed', () => seen.failed++);
const result = (job) => job.waitUntilFinished(events);

async function plain(round) {
  const data = Array.from({ length: 10 }, (_, i) => ({ round, i, text: 'é/"\n', list: [], fraction: 1234567.5 }));
  // addBulk is a pipeline, which ioredis does not retry if only a part of it is redirected.
  const jobs = clustered
    ? await Promise.all(data.map((data) => queue.add('echo', data)))
    : await queue.addBulk(data.map((data) => ({ name: 'echo', data })));
  assert.deepEqual(await Promise.all(jobs.map(result)), data);
}

async function delayed() {
  const job = await queue.add('clock', {}, { delay: 100 });
  assert.ok((await result(job)) >= job.timestamp + 100, 'a delayed job ran early');
}

async function retries() {
  const backoff = { type: 'exponential', delay: 20 };
  const job = await queue.add('flaky', {}, { attempts: 3, backoff });
  assert.equal(await result(job), 2);
  assert.deepEqual((await queue.getJob(job.id)).opts.backoff, backoff); // stored through cmsgpack and cjson
  await assert.rejects(result(await queue.add('flaky', {}, { attempts: 2 })), /try again/);
}

// A flow is added in a transaction. ioredis does not always retry one that was interrupted between MULTI and EXEC.
async function addFlow(tree) {
  for (;; await sleep(100)) {
    try {
      return await flows.add(tree);
    } catch (error) {
      if (![error, ...(error.previousErrors ?? [])].some(unavailable)) throw error;
      console.error(error.message);
    }
  }
}

async function flow(round) {
  const leaf = (data) => ({ name: 'echo', queueName: 'jobs', data });
  const sum = (...children) => ({ name: 'sum', queueName: 'jobs', children });
  const { job } = await addFlow(sum(leaf(round + 1), sum(leaf(10), leaf(100))));
  assert.equal(await result(job), round + 111);
  assert.deepEqual((await queue.getJob(job.id)).progress, { step: 1 });
}

async function priorities() {
  // The scores of the largest priority need all digits of a double.
  for (const [name, priority] of [['c', 2000000], ['a', 1], ['d', 2000000], ['b', 7]]) {
    await ranked.add(name, {}, { priority, removeOnComplete: 2 });
  }
  for (const name of 'abcd') {
    const job = await manual.getNextJob('token', { block: false });
    assert.equal(job.name, name);
    await job.moveToCompleted(null, 'token', false);
  }
  assert.equal(await ranked.getCompletedCount(), 2);
}

async function main() {
  const addHeld = (data) => queue.add('echo', data, { delay: 3600_000, deduplication: { id: 'held' } });
  const held = await addHeld('first');
  let rounds = 0;
  for (process.stdin.resume(); !process.stdin.readableEnded; rounds++) {
    await Promise.all([plain, delayed, retries, flow, priorities].map((check) => check(rounds)));
    console.log('round');
  }
  assert.equal((await addHeld('duplicate')).id, held.id);
  await held.promote();
  assert.equal(await result(held), 'first');

  // A round completes 10 plain jobs, a delayed one, a retried one and a flow of 5.
  const want = { completed: 17 * rounds + 1, failed: rounds };
  const counts = Object.entries(await queue.getJobCounts()).filter(([, n]) => n > 0);
  assert.deepEqual(Object.fromEntries(counts), want);
  while (seen.completed < want.completed) await sleep(10);
  assert.deepEqual(seen, want);
  await queue.obliterate();
  assert.equal(await queue.getJob(held.id), undefined);
}

function fail(error) {
  console.error(error);
  process.exit(1);
}

main().then(() => process.exit(0), fail);
