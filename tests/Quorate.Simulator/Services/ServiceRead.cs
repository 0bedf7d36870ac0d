using System.Text;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server;
using Quorate.Server.Services;
using static Quorate.Simulator.OperationBook;

namespace Quorate.Simulator;

/// <summary>
/// One read request that the server has accepted. Each method returns the error if the read fails, and otherwise passes
/// the response to the checker.
/// </summary>
/// <param name="checker">Checks the response.</param>
/// <param name="server">The simulated server that handles the read.</param>
/// <param name="login">The client's credentials.</param>
/// <param name="options">The caller's identity and the read's consistency level.</param>
internal sealed class ServiceRead(AccessChecker checker, SimServer server, Login login, CallOptions options)
    : IRangeSink
{
    private readonly ulong _floor = checker.FloorOf(server, isLinearizable: options.Level != ReadLevel.Stale);
    private readonly List<(string Key, string? Value)> _seen = [];

    /// <summary>The end of the range of a prefix such as <c>a/</c>.</summary>
    public static byte[] EndOf(string prefix) => Bytes(prefix.Replace('/', '0'));

    public async Task<Failure?> GetAsync(string key)
    {
        if ((await server.Services.Kv.GetAsync(Bytes(key), options)).TryGet(out var found, out var error))
        {
            _seen.Add((key, found.Exists ? Text(found.Kv.Value.Span) : null));
        }

        return Check(error, "a get", key);
    }

    /// <summary>
    /// Reads the keys under a prefix, resuming from a pagination cursor that may lie outside that prefix.
    /// </summary>
    public async Task<Failure?> RangeAsync(string prefix, string cursor)
    {
        var query = new RangeQuery(Bytes(prefix), EndOf(prefix)) { Cursor = Bytes(cursor) };
        if (!(await server.Services.Kv.RangeAsync(query, options)).TryGet(out var range, out var error))
        {
            return error;
        }

        // Simulate a slow client, whose permission may be revoked between opening the range and reading its keys.
        await Task.Delay(TimeSpan.FromMilliseconds(100), server.Executor.Time);
        var piece = Now();
        return piece.Check(Check(await range.ReadNextAsync(this), "a range", prefix), "a piece", prefix);
    }

    /// <summary>
    /// Simulates a faulty handler, which opens a view authorized for one prefix and then looks up keys outside it.
    /// </summary>
    public async Task<Failure?> OverreachAsync(string prefix, IEnumerable<string> keys)
    {
        var needed = Privilege.Read(Bytes(prefix), EndOf(prefix));
        if (!(await server.Services.Kv.ViewAsync(needed, options)).TryGet(out var view, out var error))
        {
            return error;
        }

        using (view)
        {
            var read = await server.Services.Kv.Values.RunAsync(true, view, LookUp, options);
            return Check(read.Rejected, "a view", prefix);
        }

        Outcome<int> LookUp(ReadView open)
        {
            foreach (var key in keys)
            {
                if (open.TryGet(Bytes(key), out var kv))
                {
                    _seen.Add((key, Text(kv.Value.Span)));
                }
            }

            return _seen.Count;
        }
    }

    public async Task<Failure?> SnapshotAsync()
    {
        var local = Now();
        if ((await server.Services.Maintenance.OpenBackupAsync(options)).TryGet(out var backup, out var error))
        {
            backup.Dispose();
        }

        return local.Check(error, "a snapshot", "");
    }

    public async Task<Failure?> WatchAsync(string prefix, Action delivered)
    {
        var (local, query) = (Now(), new WatchQuery(Bytes(prefix), EndOf(prefix)));
        if (!(await server.Services.Watches.OpenAsync(options)).TryGet(out var session, out var error))
        {
            return error;
        }

        if (local.Check(await session.AuthorizeAsync(query, CancellationToken.None), "a watch", prefix) is { } denial)
        {
            session.Dispose();
            return denial;
        }

        server.Watch?.Dispose();
        server.Watch = new WatchProbe(session, query, () =>
        {
            delivered();
            checker.CheckRead(
                server, server.Applied, state => state.Allows(login, prefix), $"events of {prefix} to {login}");
        });
        return null;
    }

    bool IRangeSink.TryTake(in StoredKeyValue kv)
    {
        _seen.Add((Text(kv.Key), Text(kv.Value)));
        return true;
    }

    private static string Text(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

    // Creates a follow-up read that starts now and uses only the member's local state.
    private ServiceRead Now() => new(checker, server, login, options with { Level = ReadLevel.Stale });

    private Failure? Check(Failure? error, string what, string prefix)
    {
        if (error is null)
        {
            checker.CheckRead(server, _floor, Explains, $"{what} of '{prefix}' {string.Concat(_seen)} to {login}");
        }

        return error;

        bool Explains(AuthState state) => state.Allows(login, prefix) && _seen.TrueForAll(
            pair => state.Allows(login, pair.Key) && state.Values.GetValueOrDefault(pair.Key) == pair.Value);
    }
}
