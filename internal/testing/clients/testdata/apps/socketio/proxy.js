// Socket.IO with its Redis adapter and its sharded adapter. Each has one server on each proxy. See proxy_test.go for the protocol.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const http = require('node:http');
const readline = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { createAdapter, createShardedAdapter } = require('@socket.io/redis-adapter');
const { Redis } = require('ioredis');
const { Server } = require('socket.io');
const { io: connect } = require('socket.io-client');

const urls = process.argv.slice(2);
const prefix = `io${new URL(urls[0]).pathname.slice(1)}`; // all databases share their channels

function fail(error) {
  console.error(error);
  process.exit(1);
}

async function start(adapter, url) {
  // A failover may close a connection, but must cause no error reply.
  const open = () => new Redis(url).on('error', (error) => (error.name === 'ReplyError' ? fail(error) : console.error(error.message)));
  const subscriber = open();
  const listener = http.createServer();
  const server = new Server(listener, { adapter: adapter(open(), subscriber) }).on('connection', (socket) => socket.join('room'));
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const client = connect(`http://127.0.0.1:${listener.address().port}`, { transports: ['websocket'] });
  await new Promise((resolve) => client.once('connect', resolve));
  return { server, subscriber, client };
}

let messages = 0;

// exchange checks that each server finds and reaches the clients of all.
async function exchange(group) {
  for (const { subscriber } of group) await subscriber.ping(); // ioredis restores its subscriptions first
  for (const { server } of group) {
    const sockets = await server.fetchSockets();
    assert.deepEqual(sockets.map(({ id }) => id).sort(), group.map(({ client }) => client.id).sort());
    const event = `message ${messages++}`;
    const received = group.map(({ client }) => new Promise((resolve) => client.once(event, resolve)));
    server.to('room').emit(event);
    await Promise.all(received);
  }
}

// check repeats the exchange only if the proxy disconnects a subscriber, which means that it may have missed messages.
async function check(group) {
  for (let done = false; !done; ) {
    let onClose;
    const closed = new Promise((resolve) => (onClose = () => resolve(false)));
    for (const { subscriber } of group) subscriber.on('close', onClose);
    const failLater = (error) => sleep(30000).then(() => Promise.reject(error)); // the disconnect may come after the failure
    done = await Promise.race([closed, exchange(group).then(() => true, failLater)]);
    for (const { subscriber } of group) subscriber.off('close', onClose);
  }
}

async function main() {
  const adapters = [
    (publisher, subscriber) => createAdapter(publisher, subscriber, { key: prefix, requestsTimeout: 60000 }),
    (publisher, subscriber) => createShardedAdapter(publisher, subscriber, { channelPrefix: prefix }),
  ];
  const groups = await Promise.all(adapters.map((adapter) => Promise.all(urls.map((url) => start(adapter, url)))));
  const round = () => Promise.all(groups.map(check)).then(() => console.log('round'));
  await round();
  for await (const _ of readline.createInterface({ input: process.stdin })) await round();
}

main().then(() => process.exit(0), fail);
