using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server;
using Quorate.Server.Services;
using ServerOperation = Quorate.Server.Services.Operation;

namespace Quorate.Simulator;

/// <summary>The real service layer of one simulated process. It ends with that process.</summary>
internal sealed class SimServer : INodeControl
{
    private static readonly ServerOptions Options = new()
    {
        Limits = new ClientLimits { MemoryBudgetBytes = 1 << 30 },
        Auth = new AuthOptions { BcryptCost = 4, SimpleTokenTtl = TimeSpan.FromDays(3650) },
    };

    public SimServer(SimNode node, NodeHost host, MemberOptions settings, SimRandom random)
    {
        (Node, Host, Executor) = (node, host, new SimExecutor(node, random));
        Services = new ServiceLayer(
            new PolledMember(host, Executor.Time), Options, settings, Executor.Time, this, NullLogger.Instance,
            scheduler: Executor.Scheduler);
    }

    public SimNode Node { get; }

    public NodeHost Host { get; }

    public SimExecutor Executor { get; }

    public ServiceLayer Services { get; }

    /// <summary>
    /// The open watch. The simulator opens at most one per server, because the server would recheck the permissions of
    /// several watches in hash table order, which is not deterministic.
    /// </summary>
    public WatchProbe? Watch { get; set; }

    public ulong Applied => Host.Member.Machine.Applied.Index;

    public string JoinResponse => "";

    public void BeginStop(string askedBy) => throw new SimulatorException("no simulated client stops a node");

    /// <summary>Serves a call in a <see cref="CallScope"/>, as every API does. Returns its error, if any.</summary>
    public async Task<Failure?> CallAsync(
        Login login, ServerOperation operation, Func<Caller, Task<Failure?>> serve, IPAddress? source = null)
    {
        var certificate = login is { User: { } user, Token: null } ? new VerifiedCertificate(user, false) : null;
        var credentials = Credentials.Of(source, certificate, login.Token);
        var scope = CallScope.Begin(Services, operation);
        var (caller, error) = scope.TryAdmit(Services, credentials) is { } admitted
            ? (admitted, null)
            : await scope.AdmitAsync(Services, credentials, bytes: 0, deadline: null, default);
        error ??= await serve(caller);
        scope.End(
            Services, caller, bytes: 0, error is null ? CallResult.Ok : CallResult.Failed, operation,
            static _ => throw new SimulatorException("a simulated server has no audit log"));
        return error;
    }

    /// <summary>Serves a call that proposes a command, under the rules of that command's operation.</summary>
    public Task<Failure?> CallAsync(
        Login login, Command command, Func<Caller, Task<Failure?>> serve, IPAddress? source = null)
    {
        var operation = command switch
        {
            PutCommand => OperationTable.Put,
            DeleteRangeCommand => OperationTable.DeleteRange,
            TxnCommand => OperationTable.Txn,
            LeaseGrantCommand => OperationTable.LeaseGrant,
            CompactCommand => OperationTable.Compact,
            PurgeCommand => OperationTable.Purge,
            PolicyCommand => OperationTable.PolicyChange,
            AuthCommand => OperationTable.AuthChange,
            _ => throw new SimulatorException($"no operation is listed for {command}"),
        };
        return CallAsync(login, operation, operation.Effect == OperationEffect.Mixed ? LimitAsync : serve, source);

        async Task<Failure?> LimitAsync(Caller caller) =>
            await CallScope.AdmitTransactionAsync(Services.Limits, operation, caller, command, 0, TimeSpan.MaxValue)
            ?? await serve(caller);
    }
}
