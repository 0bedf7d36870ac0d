// node node_client.js PID-OF-THE-LEADER URL...
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { setTimeout: pause } = require('node:timers/promises');
const { Etcd3, EtcdLockFailedError, GRPCGenericError } = require('etcd3');

const [leaderPid, ...hosts] = process.argv.slice(2);
const [CLIENTS, ROUNDS] = [20, 5];
const connect = () => new Etcd3({ hosts });

// Whoever starts this script limits its time.
async function until(look) {
  for (;; await pause(50)) {
    try {
      const answer = await look();
      if (answer) return answer;
    } catch (error) {
      const passes = error instanceof EtcdLockFailedError || error instanceof GRPCGenericError;
      if (!passes && !error.isBrokenCircuitError) console.error(`tried again after: ${error}`);
    }
  }
}

async function keysAndTransactions(client) {
  const keys = client.namespace('k/');
  await keys.put('a').value('1');
  assert.equal((await keys.put('a').value('2').getPrevious()).value.toString(), '1');
  const txn = keys.if('a', 'Value', '==', '2').then(keys.put('b').value('0')).else(keys.delete().key('a'));
  assert.ok((await txn.commit()).succeeded);
  await Promise.all([1, 2, 3, 4].map(step =>
    keys.stm({ retries: 10 }).transact(async tx => tx.put('b').value(await tx.get('b').number() + step))));
  assert.deepEqual(await keys.getAll().strings(), { a: '2', b: '10' });
  assert.equal((await keys.delete().all()).deleted, '2');
}

async function leases(client) {
  const lease = client.lease(6);
  await lease.put('held').value('x');
  for (let renewals = 0; renewals < 5; renewals++) await once(lease, 'keepaliveSucceeded');
  assert.equal(await client.get('held'), 'x');
  lease.release();
  await until(async () => await client.get('held') === null);
}

async function election() {
  const [one, other] = [connect(), connect()].map(client => client.election('chair'));
  const first = await one.campaign('first').wait();
  const second = other.campaign('second');
  const observer = await other.observe();
  assert.equal(observer.leader(), 'first');
  await first.proclaim('still the first');
  await until(() => observer.leader() === 'still the first');
  await Promise.all([second.wait(), first.resign()]);
  await until(() => observer.leader() === 'second');
  await observer.cancel();
  await second.resign();
}

// Reads a sum and raises it under a lock, so that two holders at once would lose a round.
async function takeTurns(client) {
  for (let round = 0; round < ROUNDS; round++) {
    const lock = await until(() => {
      const wanted = client.lock('turn').ttl(20);
      // A lock whose answer was lost would be renewed for ever.
      return wanted.acquire().catch(error => { wanted.lease.release(); throw error; });
    });
    const old = await until(() => client.get('sum').string());
    await until(() => client.if('sum', 'Value', '==', old).then(client.put('sum').value(Number(old) + 1)).commit());
    if (Number(old) === CLIENTS) process.kill(Number(leaderPid), 'SIGKILL');
    await lock.release().catch(() => { /* Its lease ends by itself. */ });
  }
}

async function contention(judge) {
  await judge.put('sum').value(0);
  const clients = Array.from({ length: CLIENTS }, connect);
  const heard = await Promise.all(clients.map(async client => {
    const values = [];
    (await client.watch().key('sum').create()).on('put', kv => Number(kv.value) && values.push(Number(kv.value)));
    return values;
  }));

  await Promise.all(clients.map(takeTurns));

  const wanted = Array.from({ length: CLIENTS * ROUNDS }, (_, at) => at + 1);
  assert.equal(await until(() => judge.get('sum').number()), wanted.length);
  await until(() => heard.every(values => values.includes(wanted.length)));
  heard.forEach(values => assert.deepEqual(values, wanted));
}

(async () => {
  for (const part of [keysAndTransactions, leases, election, contention]) {
    await part(connect());
    console.log(`  ${part.name} ok`);
  }
  process.exit(0);
})();
