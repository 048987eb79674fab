// The load of the bullmq section of ./bench: node throughput.js HOST:PORT WARMUP_JOBS JOBS
// Prints the seconds it took to add the jobs and the seconds it took to complete them.
const assert = require('node:assert/strict');
const { Queue, Worker } = require('bullmq');

const concurrency = 50;
const [addr, warmup, jobs] = process.argv.slice(2);
const [host, port] = addr.split(':');
const options = { connection: { host, port: Number(port) }, prefix: '{bench}' };

async function measure(name, count) {
  const queue = new Queue(name, options);
  const worker = new Worker(name, async (job) => job.data.n, { ...options, concurrency, autorun: false });
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);

  const start = performance.now();
  let next = 0;
  await Promise.all(Array.from({ length: concurrency }, async () => {
    while (next < count) await queue.add('job', { n: next++ });
  }));
  const added = performance.now();
  await new Promise((resolve, reject) => {
    let left = count;
    worker.on('completed', () => --left === 0 && resolve());
    worker.on('failed', (_, error) => reject(error)).on('error', reject);
    worker.run().catch(reject);
  });
  const completed = performance.now();

  assert.equal(await queue.getCompletedCount(), count);
  await Promise.all([worker.close(), queue.close()]);
  return [(added - start) / 1000, (completed - added) / 1000];
}

measure('warmup', Number(warmup))
  .then(() => measure('jobs', Number(jobs)))
  .then((seconds) => console.log(seconds.join(' ')));
