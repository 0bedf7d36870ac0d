using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>Acquires and releases one lock in a loop. It abandons a slow call and retries at another member.</summary>
internal sealed class LockClient(SimCluster cluster, LockClients all, int number, SimRandom random)
{
    private long _attempt;

    /// <summary>How many times this client has acquired the lock.</summary>
    public int Acquisitions { get; private set; }

    public void Acquire()
    {
        var attempt = ++_attempt;
        LockCall? call = null;
        if (all.PickNode(random) is { } node)
        {
            call = new LockCall(cluster, node, random, number, all.Lease, ticket => Responded(attempt, ticket));
            cluster.Events.After(DrawDelayUs(), call.Start);
        }

        var patienceUs = call is null ? cluster.TickUs : 50_000 + random.Exponential(cluster.Plan.ElectionTimeoutUs);
        cluster.Events.After(patienceUs, () =>
        {
            if (attempt == _attempt)
            {
                cluster.Events.After(DrawDelayUs(), () => call?.Cancel());
                Acquire();
            }
        });
    }

    // Some delays are long, so that an abandoned request or its cancellation can arrive well after the client's retry.
    private long DrawDelayUs() => 1 + random.Exponential(random.Chance(0.2) ? 500_000 : 1000);

    private void Responded(long attempt, LockTicket? ticket)
    {
        if (attempt != _attempt)
        {
            return;
        }

        _attempt++;
        if (ticket is null)
        {
            cluster.Events.After(cluster.TickUs, Acquire);
            return;
        }

        Acquisitions++;
        all.Acquired(number, ticket);
        cluster.Events.After(1 + random.Exponential(random.Chance(0.1) ? 1_000_000 : 50_000), () =>
        {
            all.Releasing();
            Release(ticket);
        });
    }

    private void Release(LockTicket ticket)
    {
        var attempt = ++_attempt;
        if (all.PickNode(random) is { } node)
        {
            var release = LockTicket.Release(ticket.Key, ticket.Created);
            node.Enter(node.Process!, () => LockCall.Propose(node, release, cluster.Plan.ElectionTicks, outcome =>
            {
                if (outcome is not null && attempt == _attempt)
                {
                    Acquire();
                }
            }));
        }

        cluster.Events.After(cluster.Plan.ElectionTimeoutUs, () =>
        {
            if (attempt == _attempt)
            {
                Release(ticket);
            }
        });
    }
}
