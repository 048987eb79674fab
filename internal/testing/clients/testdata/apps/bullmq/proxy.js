// BullMQ through the proxy, without a hash tag. See proxy_test.go for the protocol.
const assert = require('node:assert/strict');
const readline = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { FlowProducer, Queue, QueueEvents, Worker } = require('bullmq');

const options = { connection: { url: process.argv[2] } };

function fail(error) {
  console.error(error);
  process.exit(1);
}

// A failover may close a connection, but must cause no error reply.
const watch = (component) => component.on('error', (error) => (error.name === 'ReplyError' ? fail(error) : console.error(error.message)));

const sum = async (job) => Object.values(await job.getChildrenValues()).reduce((a, b) => a + b, job.data.number);
const live = watch(new Queue('live', options));
const backlog = watch(new Queue('backlog', options));
const flows = watch(new FlowProducer(options));
const events = watch(new QueueEvents('live', { ...options, lastEventId: '0' }));
watch(new Worker('live', sum, options));

async function round() {
  const node = (number, ...children) => ({ name: 'sum', queueName: 'live', data: { number }, children });
  const { job } = await flows.add(node(1, node(10), node(100)));
  const delayed = await live.add('sum', { number: 7 }, { delay: 20 });
  assert.equal(await job.waitUntilFinished(events), 111);
  assert.equal(await delayed.waitUntilFinished(events), 7);
  console.log('round');
}

const stored = new Map();
let ended = false;

// ioredis repeats a command whose connection was closed, so every job is acknowledged in the end.
async function produce() {
  for (let number = 0; !ended; number++) {
    stored.set(number, (await backlog.add('sum', { number })).id);
    console.log('stored');
    await sleep(400);
  }
}

async function main() {
  await round();
  const producer = produce().catch(fail);
  for await (const _ of readline.createInterface({ input: process.stdin })) await round();
  ended = true;
  await producer;

  watch(new Worker('backlog', sum, options));
  while ((await backlog.getJobCountByTypes('waiting', 'active')) > 0) await sleep(20);
  for (const [number, id] of stored) assert.equal((await backlog.getJob(id)).returnvalue, number);
}

main().then(() => process.exit(0), fail);
