using System.Diagnostics;
using Quorate.Client;
using Quorate.Simulator;

namespace Quorate.Checks;

/// <summary>
/// Clients that read and write one key at all members, and check that the history is linearizable. They move to a new
/// key every 40 operations and keep reading the previous one, so that no later write hides a lost one. Older histories
/// are checked and dropped, which bounds the memory and the search. Verification reads both keys at every running
/// member, and covers the kills and pauses between the first acknowledged write and those reads.
/// </summary>
internal sealed class Registers(Cluster cluster, int clients = 2, int pauseMs = 50) : ClusterLoad(clients)
{
    public const string Prefix = "register-";

    // The checker accepts 63 operations, which leaves some for the final reads.
    private const int OperationsWhileCurrent = 40, OperationsMax = 54;

    // A short timeout makes the clients send new requests to a member during its pause.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly System.Threading.Lock _lock = new();
    private Register _current = new(), _previous = new();
    private long _begun, _reads;
    private int? _faultsBefore;
    private string? _violation;

    protected override async Task RunAsync(int worker)
    {
        await using var client = IKeyClient.For(worker, CallTimeout, cluster.Certificates);
        for (var turn = worker; await ShouldContinueAsync(); turn++)
        {
            var (nodes, (register, value)) = (cluster.Nodes, Begin());
            var url = nodes[turn % nodes.Count].Url;
            var operation = await (value is null
                ? ReadAsync(client, url, register.Key)
                : WriteAsync(client, url, register.Key, value));
            End(register, operation);
            await Task.Delay(operation is null ? Math.Max(10, pauseMs) : pauseMs);
        }
    }

    protected override async Task<(bool Passed, string Summary)> CheckAsync()
    {
        var (faults, nodes) = (cluster.Faults, cluster.Nodes.Where(static node => node.IsRunning).ToList());
        if (_faultsBefore is not { } before || nodes.Count == 0)
        {
            return (false, "The history has no acknowledged write, or no member is left to read it.");
        }

        foreach (var register in (Register[])[_previous, _current])
        {
            foreach (var node in nodes)
            {
                RegisterOperation? read = null;
                await Cluster.WaitAsync($"final read at {node.Name}", Patience, async () =>
                    (read = await ReadAsync(cluster.Client, node.Url, register.Key)) is not null);
                register.History.Add(read!);
                _reads++;
            }

            _violation ??= register.FindViolation();
        }

        cluster.VerifiedFaults = before <= cluster.VerifiedFaults ? faults : cluster.VerifiedFaults;
        return (_violation is null, $"history of {Acknowledged:N0} writes and {_reads:N0} reads across "
            + $"{faults - before} kills and pauses: {_violation ?? "linearizable"}");
    }

    // Chooses the next operation: a key, and the value to write or null for a read.
    private (Register Register, string? Value) Begin()
    {
        lock (_lock)
        {
            if (_current.Size >= OperationsWhileCurrent)
            {
                var oldest = _previous;
                (_previous, _current) = (_current, new Register());
                CheckIfComplete(oldest);
            }

            var choice = _begun++ == 0 ? 0 : Random.Shared.Next(6);
            var register = choice == 5 && _previous.Size < OperationsMax ? _previous : _current;
            register.InFlight++;
            return (register, choice < 2 ? $"{_begun}" : null);
        }
    }

    private void End(Register register, RegisterOperation? operation)
    {
        lock (_lock)
        {
            register.InFlight--;
            register.History.AddRange(operation is null ? [] : [operation]);
            _reads += operation is { IsWrite: false } ? 1 : 0;
            if (operation is { IsWrite: true, Outcome: OperationOutcome.Done })
            {
                _faultsBefore ??= cluster.Faults;
                OnAcknowledged();
            }

            CheckIfComplete(register);
        }
    }

    private void CheckIfComplete(Register register)
    {
        if (register.InFlight == 0 && register != _current && register != _previous)
        {
            _violation ??= register.FindViolation();
        }
    }

    private static async Task<RegisterOperation?> WriteAsync(IKeyClient client, string url, string key, string value)
    {
        var invoked = Stopwatch.GetTimestamp();
        return await client.PutAsync(url, key, value) switch
        {
            Outcome.Acknowledged => new(invoked, Stopwatch.GetTimestamp(), IsWrite: true, value),
            Outcome.Unknown => new(invoked, long.MaxValue, IsWrite: true, value, OperationOutcome.Unknown),
            _ => null,
        };
    }

    private static async Task<RegisterOperation?> ReadAsync(IKeyClient client, string url, string key)
    {
        var invoked = Stopwatch.GetTimestamp();
        try
        {
            var value = await client.GetAsync(url, key);
            return new(invoked, Stopwatch.GetTimestamp(), IsWrite: false, value);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException or QuorateException)
        {
            return null;
        }
    }

    private sealed class Register
    {
        public string Key { get; } = $"{Prefix}{Guid.NewGuid():N}";

        public List<RegisterOperation> History { get; } = [];

        public int InFlight { get; set; }

        public int Size => History.Count + InFlight;

        // A write with an unknown outcome that no read returned may never have happened. Each would double the search.
        public string? FindViolation() => LinearizabilityChecker.Check(History.FindAll(operation =>
            operation.Outcome == OperationOutcome.Done
            || History.Exists(read => !read.IsWrite && read.Value == operation.Value)))
            ? null
            : $"{Key} is NOT LINEARIZABLE:\n{string.Join('\n', History.OrderBy(static one => one.Invoked))}";
    }
}
