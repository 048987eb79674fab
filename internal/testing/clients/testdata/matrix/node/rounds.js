// What the clients for Node.js have in common in the matrix of clients, see matrix_test.go.
const { deepEqual } = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');

/** Plays rounds until standard input ends, and one more. A round that meets a failover or a move is tried again. */
async function playRounds(client, play) {
  let ended = false;
  process.stdin.on('end', () => { ended = true; }).resume();
  let rounds = 0;
  let tries = 0;
  for (let last = false; !last; rounds++) {
    last = ended;
    for (const began = Date.now(); ; await sleep(20)) {
      tries++;
      try {
        await play(`${client}:${tries}`);
        break;
      } catch (err) {
        if (Date.now() - began > 60000) throw err;
      }
    }
    if (rounds === 0) console.log('ready');
    await sleep(10);
  }
  console.log(`${client}: ${rounds} rounds, ${tries} tries`);
}

/** What a promise gives, or an error after a second. */
function soon(promise) {
  return Promise.race([promise, sleep(1000, null, { ref: false }).then(() => { throw new Error('nothing within a second'); })]);
}

module.exports = { playRounds, soon, deepEqual };
