using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server;
using Quorate.Server.Services;
using Shared;
using static Quorate.Simulator.OperationBook;
using ServerOperation = Quorate.Server.Services.Operation;

namespace Quorate.Simulator;

/// <summary>
/// Clients that call the real service layer of any machine, whether it is a member or not, with valid, revoked or no
/// credentials. They change users and roles, write, read and watch. <see cref="AccessChecker"/> checks what they get.
/// They also resend puts with write ids, and exceed a rate limit (<see cref="RateBurst"/>).
/// </summary>
internal sealed class ServiceClients(SimCluster cluster, int count, SimRandom random)
{
    private const int TokensKept = 4, RequestsAtStartup = 12, Slots = 16;
    private static readonly string[] Users = ["u1", "u2"], Roles = ["r1", "r2"], Prefixes = ["a/", "b/"];
    private static readonly string[] Keys = ["a/1", "a/2", "b/1", "b/2"];
    private static readonly Login Root = new(AuthTable.Root), Anonymous = new(User: null);
    private readonly SimServer?[] _servers = new SimServer[cluster.Plan.Machines];
    private readonly List<Login> _tokens = [];
    private int _secrets;
    private int _sequence;

    public AccessChecker Checker { get; } = new(cluster.Checker.Auth!);

    /// <summary>Starts the clients. They run until the faults end.</summary>
    public void Begin()
    {
        for (var client = 0; client < count; client++)
        {
            ScheduleRequest();
        }
    }

    /// <summary>
    /// Called when a node's process starts, and when a running process replaces its <c>Member</c> object.
    /// </summary>
    public void OnStarted(SimNode node, NodeHost host)
    {
        Checker.OnStarted(node, host.Member);
        if (_servers[node.Number]?.Host != host)
        {
            var threads = random.Fork($"threads {node.Number} {node.Lives}");
            _servers[node.Number] = new SimServer(node, host, cluster.OptionsOf(node.Number), threads);
        }

        // Send extra requests now, because the regular ones rarely arrive in the short time that a member spends
        // catching up after startup.
        for (var request = 0; request < RequestsAtStartup; request++)
        {
            cluster.Events.After(random.Below(100 << request), () => Send(node, RequestAsync));
        }
    }

    /// <summary>Checks that every member serves a read again after the faults have ended.</summary>
    public void RequireService(IReadOnlyList<SimNode> members)
    {
        var served = 0;
        foreach (var server in members.Select(node => _servers[node.Number]!))
        {
            server.Executor.Start(async () =>
            {
                while (await ReadAsync(server, Root, OperationTable.Range, read => read.GetAsync(Keys[0])) is not null)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(50), server.Executor.Time);
                }

                served++;
            });
        }

        cluster.RunUntil(() => served == members.Count, 20 * cluster.Plan.ElectionTimeoutUs, "read at every member");
    }

    private void ScheduleRequest() => cluster.Events.After(1 + random.Exponential(50_000), () =>
    {
        if (cluster.IsFaulty)
        {
            Send(random.Pick(cluster.Nodes), random.Chance(0.02) ? ExceedRateAsync : RequestAsync);
            ScheduleRequest();
        }
    });

    private void Send(SimNode node, Func<SimServer, Task<Failure?>> request)
    {
        if (cluster.IsFaulty && node is { IsUp: true, IsForeign: false } && _servers[node.Number] is { } server)
        {
            server.Executor.Start(async () =>
            {
                CountState(server.Host.Member);
                var error = await request(server);
                RateBurst.RequireExempt(error);
                cluster.Table.Count(error?.Code switch
                {
                    null => FaultKind.CallServed,
                    FailureCode.Forbidden or FailureCode.Unauthenticated => FaultKind.CallDenied,
                    _ => FaultKind.CallFailed,
                });
            });
        }
    }

    private void CountState(Member member)
    {
        if (member.HasLeft || member.CatchUp != CatchUp.Done)
        {
            cluster.Table.Count(member.CatchUp switch
            {
                _ when member.HasLeft => FaultKind.CallAtRemoved,
                CatchUp.Replaying => FaultKind.CallInReplay,
                CatchUp.ConfirmingAuth => FaultKind.CallAtUnconfirmedAuth,
                CatchUp.Restoring => FaultKind.CallInRestore,
                _ => FaultKind.CallInJoin,
            });
        }
    }

    private Task<Failure?> RequestAsync(SimServer server)
    {
        var (key, prefix, cursor) = (random.Pick(Keys), random.Pick(Prefixes), random.Pick(["", "", .. Keys]));
        var login = _tokens.Count > 0 && random.Chance(0.6)
            ? random.Pick(_tokens)
            : random.Pick([Anonymous, Root, new Login(random.Pick(Users))]);
        return random.Below(20) switch
        {
            < 4 => AdministerAsync(server, random.Chance(0.9) ? Root : login),
            < 6 => LogInAsync(server, random.Pick(Users)),
            < 11 => PutAsync(server, login, key),
            < 15 => ReadAsync(server, login, OperationTable.Range, read => read.GetAsync(key)),
            < 17 => ReadAsync(server, login, OperationTable.Range, read => read.RangeAsync(prefix, cursor)),
            17 => ReadAsync(server, login, OperationTable.Range, read => read.OverreachAsync(prefix, Keys)),
            18 => ReadAsync(server, login, OperationTable.Snapshot, read => read.SnapshotAsync()),
            _ => ReadAsync(
                server, login, OperationTable.MultiplexedWatch,
                read => read.WatchAsync(prefix, () => cluster.Table.Count(FaultKind.CallGotEvents))),
        };
    }

    private async Task<Failure?> AdministerAsync(SimServer server, Login login)
    {
        var error = await WriteAsync(server, login, DrawChange());
        if (error is null && cluster.Plan.Has(FaultKind.Kill) && random.Chance(0.03))
        {
            // Cut the power right after the member has applied a change to users or roles. The commit index on its disk
            // does not cover that change yet, so the member restarts without knowing that it is committed.
            cluster.Events.After(0, () =>
            {
                if (cluster.IsFaulty)
                {
                    server.Node.Kill(withPower: true);
                    server.Node.Start();
                }
            });
        }

        return error;
    }

    // Issues a token directly. A real login is not deterministic: it hashes the password on another thread, and
    // generates a secret that does not depend on the seed.
    private async Task<Failure?> LogInAsync(SimServer server, string user)
    {
        var (secret, password) = ($"{++_secrets:D16}", server.Host.Member.Auth.Users.Find(user)?.PasswordRevision ?? 0);
        var now = server.Executor.Time.GetUtcNow().ToUnixTimeSeconds();
        var issue = new AuthCommand.IssueToken(SimpleTokenTracker.HashOf(secret), user, now, password);
        var outcome = await server.Services.Kv.WriteAsync(issue, DrawOptions(server, Caller.Node));
        if (outcome.TryGet(out var issued, out var error))
        {
            _tokens.Add(new Login(user, SimpleTokenTracker.Format(secret, issued.Index), password));
            _tokens.RemoveRange(0, Math.Max(0, _tokens.Count - TokensKept));
        }

        return error;
    }

    // Sometimes gives the put a write id and resends it to random members. A copy may overtake the original, or arrive
    // after a restart or after its slot has been reused.
    private Task<Failure?> PutAsync(SimServer first, Login login, string key)
    {
        var (value, responses) = (Checker.NewValue(login), 0);
        var put = new PutCommand(Bytes(key), Bytes(value));
        var floor = random.Chance(0.3) ? WriteIds.FloorAt(first.Services.Kv.Reads, Caller.Node) : 0;
        var id = floor > 0 ? $"{random.Between(1, Slots):x16}{++_sequence:x16}{floor:x16}" : null;
        foreach (var meanUs in id is null ? [] : new[] { 2_000, 2_000_000 })
        {
            cluster.Events.After(random.Exponential(meanUs), () => Send(random.Pick(cluster.Nodes), SendCopyAsync));
        }

        return SendCopyAsync(first);

        Task<Failure?> SendCopyAsync(SimServer server) => server.CallAsync(login, put, async caller =>
        {
            var outcome = await server.Services.Kv.WriteAsync(put, DrawOptions(server, caller) with { WriteId = id });
            if (outcome.TryGet(out var done, out var error))
            {
                Checker.CheckPut(value, done.Revision.Value);
                if (++responses > 1)
                {
                    cluster.Table.Count(FaultKind.CallReplayed);
                }
            }

            return error;
        });
    }

    // Sends a burst, and sets up the limited user and its policy if they are missing.
    private Task<Failure?> ExceedRateAsync(SimServer server)
    {
        new RateBurst(server, cluster.Table).Start();
        return !RateBurst.IsLimitedAt(server) ? WriteAsync(server, Root, RateBurst.Policy)
            : server.Host.Member.Auth.Users.Find(RateBurst.User) is null
                ? WriteAsync(server, Root, new AuthCommand.AddUser(RateBurst.User, Bytes("hash")))
            : RequestAsync(server);
    }

    private Task<Failure?> WriteAsync(SimServer server, Login login, Command command) => server.CallAsync(
        login, command,
        async caller => (await server.Services.Kv.WriteAsync(command, DrawOptions(server, caller))).Rejected);

    private Task<Failure?> ReadAsync(
        SimServer server, Login login, ServerOperation operation, Func<ServiceRead, Task<Failure?>> read) =>
        server.CallAsync(
            login, operation, caller => read(new ServiceRead(Checker, server, login, DrawOptions(server, caller))));

    private CallOptions DrawOptions(SimServer server, Caller caller)
    {
        var timeout = TimeSpan.FromMicroseconds(random.Between(1, 4) * cluster.Plan.ElectionTimeoutUs);
        return new CallOptions(Deadline.After(server.Executor.Time, timeout), caller)
        {
            Wait = random.Chance(0.5) ? timeout : TimeSpan.Zero,
            Level = random.Chance(0.6) ? ReadLevel.Stale : ReadLevel.Default,
        };
    }

    private AuthCommand DrawChange()
    {
        var (user, role, prefix) = (random.Pick(Users), random.Pick(Roles), random.Pick(Prefixes));
        var (model, start, end) = (cluster.Checker.Auth!.History[^1], Bytes(prefix), ServiceRead.EndOf(prefix));
        return random.Below(24) switch
        {
            _ when !model.Users.ContainsKey(AuthTable.Root) => new AuthCommand.AddUser(AuthTable.Root, Bytes("hash")),
            _ when model.Users[AuthTable.Root].Prefixes is [] =>
                new AuthCommand.GrantRole(AuthTable.Root, AuthTable.Root),
            _ when !model.Users.ContainsKey(user) => new AuthCommand.AddUser(user, Bytes("hash")),
            < 8 when !model.IsEnabled => new AuthCommand.Enable(),
            0 => new AuthCommand.Disable(),
            1 => new AuthCommand.DeleteUser(user),
            < 6 => new AuthCommand.ChangePassword(user, Bytes("hash")),
            < 8 => new AuthCommand.RevokePermission(role, start, end),
            8 => new AuthCommand.RevokeRole(user, role),
            < 13 => new AuthCommand.AddRole(role),
            < 19 => new AuthCommand.GrantRole(user, role),
            _ => new AuthCommand.GrantPermission(role, new KeyPermission(KeyAccess.ReadWrite, start, end)),
        };
    }
}
